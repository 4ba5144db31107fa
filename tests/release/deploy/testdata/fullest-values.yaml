image: { repository: registry.example.com/platform/cocache, tag: "1", pullPolicy: Always }
imagePullSecrets: [{ name: registry }]
replicas: 5
secret: cache-secrets
redis: { address: "rediss://redis.example.com:6379" }
config:
  listen:
    http: { tls: { client-ca-file: /etc/ca/tls.crt } }
    proxy: { access-log: true, trusted-proxies: [10.0.0.0/8] }
  redis:
    mode: sentinel
    addresses: ["sentinel-1.example.com:26379", "sentinel-2.example.com:26379"]
    sentinel: { master: main }
    tls: { enabled: true, ca-file: /etc/ca/tls.crt }
  limits: { max-value-bytes: 16777216 } # Helm reads every number as a float
  deploy: { previous-key: "${OLD_DEPLOY_KEY}" }
  tenants:
    plans:
      large: { isolation: process, limits: { keys-per-second: 1000000 } }
  routes: [{ host: hello.example.com, path: /, namespace: greetings }]
  namespaces:
    greetings:
      loader:
        js:
          inline: |
            export function load(key) {
              return "Hello, " + key
            }
listeners:
  http:
    tlsSecret: api-tls
    service: { type: LoadBalancer, port: 443, annotations: { example.com/internal: "true" }, loadBalancerSourceRanges: [10.0.0.0/8] }
  resp: { tlsSecret: api-tls, service: { type: NodePort, port: 6379 } }
  proxy: { tlsSecret: routes-tls, service: { type: LoadBalancer, port: 443, externalTrafficPolicy: Local } }
  admin: { tlsSecret: admin-tls }
resources:
  requests: { cpu: 4, memory: 8Gi }
  limits: { cpu: 4, memory: 8Gi }
persistence: { size: 10Gi, storageClass: fast }
disk: { size: 500Gi, storageClass: large }
shutdown: { delaySeconds: 20, timeoutSeconds: 60 }
disruptionBudget: { maxUnavailable: 2 }
spread: { nodes: DoNotSchedule, zones: ScheduleAnyway }
podMonitor: { enabled: true, labels: { release: prometheus }, tlsConfig: { serverName: admin.example.com } }
logLevel: debug
podAnnotations: { example.com/team: platform }
nodeSelector: { kubernetes.io/os: linux }
tolerations: [{ key: dedicated, operator: Exists }]
priorityClassName: system-cluster-critical
extraEnv: [{ name: OLD_DEPLOY_KEY, value: the-earlier-key-of-all-instances }]
extraVolumes: [{ name: ca, secret: { secretName: ca } }]
extraVolumeMounts: [{ name: ca, mountPath: /etc/ca, readOnly: true }]
minReadySeconds: 30
podLabels: { sidecar.istio.io/inject: "true" }
serviceAccount: { create: true, annotations: { example.com/role: cache }, automountToken: true }
sidecars:
  - name: iam-proxy
    image: registry.example.com/iam-proxy:1
    startupProbe: { httpGet: { path: /, port: 9801 } }
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
configText: |
  defaults: { storage: off }
