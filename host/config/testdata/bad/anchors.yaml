version: 1
x-number: &number 5
x-common: &common { ttl: 60 }
x-api: &api { key: hunter2 }
templates: {}
namespaces:
  late: &late { loader: { js: { file: files/users.js }, secrets: *api } }
  cycle: &cycle { local: *cycle }
  scalar: { <<: *number }
  carts:
    <<: *common
    type: !!str cache
  ? [shops]
  : { type: cache }
