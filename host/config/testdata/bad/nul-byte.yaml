version: 1
namespaces:
  users:
    type: cache
    loader:
      js: { inline: "x" }
      settings: { table: "a\0b" }
