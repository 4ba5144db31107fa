# An online shop with one namespace of each type.
# README.md has a walkthrough.
version: 1
listen:
  http: { address: "127.0.0.1:8080" }
redis: { mode: embedded }   # for evaluation only: store data is lost when the process exits

namespaces:
  products:                 # a read-through cache of the product catalogue
    type: cache
    ttl: 1h
    loader:
      js: { file: products.ts }

  prices:                   # versions prevent a slow load from overwriting a newer price
    type: versioned-cache
    ttl: 1h
    loader:
      js: { file: prices.js }

  carts:                    # primary data; conditional writes prevent lost updates
    type: store
    ttl: 7d

  stock:                    # primary data; the highest version wins when updates arrive out of order
    type: versioned-store

  tags:                     # sets that support concurrent additions and removals
    type: set-store

  offers:                   # each product joined with its price
    type: join
    left: products
    right: prices
    on: { pointer: /sku }
