# Next.js gives every static page s-maxage=31536000, so its pages need no lifetime from you.
# They need an invalidation, because revalidatePath reaches only Next.js's own cache.
# Do not set share-public: Next.js sends the same s-maxage with a page that proxy.js guards.
version: 1
listen:
  proxy: { address: "127.0.0.1:8000" }
routes:
  - path: /
    namespace: site
    pass-host: true
    # A signed-in user has a cookie that is not ignored, and so gets every page from Next.js.
    # Visitors never get a page that was loaded for such a user.
    cookies: { ignore: ["_ga*"] }
    # Code that revalidates outside a request through the proxy must invalidate this tag too.
    tags: [pages]
    # A server action is a POST, so it invalidates all pages before its client gets the result.
    # If visitors post often, give those paths a route without invalidates.
    invalidates: [pages]
  # Scripts and styles are the same for everybody, so signed-in users may fill their entries too.
  - { path: /_next/static/, namespace: site, pass-host: true, credentials: strip }
namespaces:
  site:
    loader:
      http: { origin: "http://127.0.0.1:3000" }
