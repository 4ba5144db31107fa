# docs/guides/production.md explains how to use this chart.

# The chart of a release names that release's image. With the chart of a checkout, build
# examples/deploy/Dockerfile, and push it to your registry.
image:
  repository: registry.example.com/cocache
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 2

# With OrderedReady, an upgrade stops a pod only while all others are ready. Parallel starts pods
# without waiting for each other, but an upgrade can then stop the only ready one.
podManagementPolicy: OrderedReady
# How long a new pod must be ready before the next one stops. Load balancers must add it in that time.
minReadySeconds: 10

# An existing Secret, whose keys become environment variables. It needs DEPLOY_KEY,
# OPERATOR_TOKEN_SHA256 and MONITORING_TOKEN_SHA256, and REDIS_PASSWORD if Redis has one.
# "config" can refer to further keys as ${NAME}.
secret: cocache

redis:
  # host:port or a redis[s]:// URL. For Sentinel or Cluster, set config.redis instead.
  address: cocache-valkey:6379

# Merged into the chart's config.yaml. Maps are merged, lists are replaced, and null removes a key.
# The listeners' addresses, deploy.dir and shutdown belong to the chart.
config: {}
# Whole sections of the configuration, as text. Each replaces the chart's section of that name.
# Helm rewrites unquoted words and numbers in "config", such as y, no and 1.10, but not in this text.
configText: ""

# Each listener has a Service. tlsSecret names a Secret of the type kubernetes.io/tls.
# A LoadBalancer or NodePort needs service.externalTrafficPolicy: Local to keep the clients' addresses.
listeners:
  http: # the HTTP API and the tenant API
    tlsSecret: ""
    service: { type: ClusterIP, port: 8080, annotations: {} }
  resp: # the Redis protocol
    enabled: true
    tlsSecret: ""
    service: { type: ClusterIP, port: 6380, annotations: {} }
  proxy: # routes, which need no token
    enabled: true
    tlsSecret: ""
    service: { type: ClusterIP, port: 8000, annotations: {} }
  admin: # probes, metrics, the admin page and the operator's commands
    tlsSecret: ""
    service: { type: ClusterIP, port: 9090, annotations: {} }

# The service derives its memory budgets and its number of CPUs from the limits, so both are required.
# Modules and sandboxed scripts have a ceiling below the memory limit. If a plug-in or a trusted script exhausts that limit, the kernel
# may kill the service first, unless the requests equal the limits.
resources:
  requests: { cpu: 1, memory: 2Gi }
  limits: { cpu: 2, memory: 2Gi }

# A volume for each instance's copy of the tenants and their deployed code.
# Without it, a pod that is replaced during a Redis outage loses its queued invalidations, and the others empty all caches.
# Kubernetes does not allow changes of these values after the installation.
persistence:
  enabled: true
  size: 2Gi
  storageClass: "" # default: the cluster's

# The large responses of routes take up to a quarter of the volume above, and at most 10 GiB.
# Without that volume they take 256 MiB of ephemeral storage, unless config.disk is set.
# With a size, such as 500Gi, each instance gets a second volume that is only for them.
# Kubernetes does not allow changes of these values after the installation.
disk:
  size: ""
  storageClass: "" # default: the cluster's

# A pod's grace period is the sum of these and 10 s.
shutdown:
  delaySeconds: 5 # how long an instance keeps serving while load balancers remove it
  timeoutSeconds: 30 # how long it then waits for running requests

# Applies with more than one replica.
disruptionBudget:
  maxUnavailable: 1

# ScheduleAnyway prefers an even spread of the pods, and DoNotSchedule requires it. "" has no rule.
spread:
  nodes: ScheduleAnyway
  zones: "" # set it only if every node has the label topology.kubernetes.io/zone

# A scrape definition for the Prometheus Operator.
podMonitor:
  enabled: false
  tokenSecret: cocache-monitoring # an existing Secret with the monitoring token in the key "token"
  interval: 15s
  job: "" # default: cocache-NAMESPACE/RELEASE, or cocache if both have that name
  labels: {} # those that your Prometheus selects
  tlsConfig: {} # used if the admin listener has TLS

# The pods' identity, for a service mesh or a cloud's IAM.
serviceAccount:
  create: false
  name: "" # default: the StatefulSet's name with create, and otherwise the namespace's default account
  annotations: {} # of the account that the chart creates
  automountToken: false # cocache does not call the Kubernetes API, but a sidecar may

# Further containers, such as an IAM proxy. From Kubernetes 1.29, they start before cocache and stop after it.
sidecars: []

logLevel: info
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For files that "config" names, such as the CA of Redis.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
