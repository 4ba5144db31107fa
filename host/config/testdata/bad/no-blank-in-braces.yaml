version: 1
redis: {password:hunter2}
namespaces:
  orders: {type:cache}
