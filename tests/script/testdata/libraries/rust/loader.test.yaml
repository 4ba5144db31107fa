loader: loader.wasm
codec: string
tests:
  - name: takes and returns the types of the crate http
    key: post
    fetch:
      - url: https://api.example.com/search?page=2
        method: POST
        headers: { x-name: Ada }
        text: query
        response: { status: 201, headers: { x-total: "7" }, text: found }
    expect: { value: 201 Created 7 found }

  - name: names fetch after an attempt to open a socket
    key: socket
    expect: { error: "send HTTP requests with cocache::fetch" }
