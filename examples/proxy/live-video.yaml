# An HLS playlist changes every few seconds, and its segments never do. A suffix tells them apart.
# "credentials: strip" and "implied-vary: false" let players with different cookies and languages share one entry,
# so they suit only a public stream. If a player runs on a page of another origin, set cors on both routes.
version: 1
listen:
  proxy: { address: "127.0.0.1:8000" }
routes:
  - path: "/live/*.m3u8"
    namespace: video
    ttl: { override: 1s }
    credentials: strip
    implied-vary: false
  - path: /live/
    namespace: video
    ttl: { override: 1h, status: { 404: 1s } }
    credentials: strip
    implied-vary: false
namespaces:
  video:
    loader:
      http: { origin: "http://127.0.0.1:3000" }
