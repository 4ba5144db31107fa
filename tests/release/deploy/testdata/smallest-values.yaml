replicas: 1
listeners:
  resp: { enabled: false }
  proxy: { enabled: false }
config:
  listen:
    http: { tenant-api: false }
resources:
  requests: { cpu: 100m, memory: 512Mi }
  limits: { cpu: 1, memory: 512Mi }
persistence: { enabled: false }
shutdown: { delaySeconds: 0, timeoutSeconds: 1 }
spread: { nodes: "" }
