version: 1
listen: { resp: { address: "127.0.0.1:6380" } }
defaults: { redis-compat: true }
namespaces:
  shop: { redis-compat: true }
  users: { ttl: 1m }
  view: { type: join, left: shop, right: users, on: { pointer: /user }, redis-compat: true }
auth:
  tokens:
    foreign:
      sha256: 2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881
      scopes: read
      namespaces: shop
      default-namespace: users
    unknown:
      sha256: 2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4882
      scopes: read
      namespaces: "*"
      default-namespace: shops
