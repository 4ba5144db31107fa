version: 1
namespaces:
  users:
    loader:
      js: { inline: "export const load = () => 1" }
      fetch:
        tls: { ca-file: missing.pem }
        proxy: { url: "socks5://proxy.test:1080", bypass: [internal.test] }
  orders:
    loader:
      js: { inline: "export const load = () => 1" }
      fetch:
        proxy: { url: "http://app:hunter2@proxy.test:3128" }
