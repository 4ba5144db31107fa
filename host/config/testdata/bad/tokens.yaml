version: 1
auth:
  anonymous: false
  tokens:
    a-token: { sha256: [cck_hunter2hunter2], scopes: [read], namespaces: ["*"] }
    in-lines:
      sha256:
        - hunter2hunter2
        - "${file:files/zero}"
      scopes: [read]
      namespaces: [a]
    empty-text: { sha256: [e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855], scopes: [observe] }
    twice-1: { sha256: [1111111111111111111111111111111111111111111111111111111111111111], scopes: [observe] }
    twice-2: { sha256: ["sha256:1111111111111111111111111111111111111111111111111111111111111111"], scopes: [admin] }
    nowhere: { sha256: [2222222222222222222222222222222222222222222222222222222222222222], scopes: [write] }
    bounded: { sha256: [3333333333333333333333333333333333333333333333333333333333333333], scopes: [observe], namespaces: [a] }
    nothing: { sha256: [], scopes: [] }
    elsewhere: { sha256: [4444444444444444444444444444444444444444444444444444444444444444], scopes: [read], namespaces: [a, b] }
    words: { sha256: [5555555555555555555555555555555555555555555555555555555555555555], scopes: [raed], expires: tomorrow }
    a token: { token: hunter2 }
    cck_hunter2: {}
namespaces: { a: { type: cache } }
