# WordPress states no lifetime for visitors' pages, so default-ttl is enough.
version: 1
listen:
  proxy: { address: "127.0.0.1:8000" }
routes:
  - path: /
    namespace: blog
    pass-host: true
    query: { ignore: ["utm_*", fbclid, gclid] }
    # Session cookies bypass the cache, and all others are ignored. Add the session and cart cookies of your plug-ins.
    cookies: { bypass: ["wordpress_logged_in_*", "wp-postpass_*", "comment_author_*"], ignore: ["*"] }
    # The address from which WordPress connects, so that a plug-in for Varnish can refresh a post when it is saved.
    purge: [127.0.0.1/32]
    # Behind a proxy on the same machine, visitors have that address too, so the plug-in must also send this secret
    # in the header X-Purge-Secret. Until you set the variable, every PURGE is refused.
    purge-secret: "${PURGE_SECRET:-}"
namespaces:
  blog:
    loader:
      http: { origin: "http://127.0.0.1:3000", default-ttl: 1h }
