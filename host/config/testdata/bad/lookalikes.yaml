version: 1
watch : true
namespaces:
  a:
    ttl: “5m”
    ​codec: raw
