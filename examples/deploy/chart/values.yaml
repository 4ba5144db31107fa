# docs/guides/operators/production.md explains how to use this chart.

# The chart of a release names that release's image. With the chart of a checkout, build
# examples/deploy/Dockerfile, and push it to your registry.
image:
  repository: registry.example.com/cocache
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 2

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

# Each listener has a Service. tlsSecret names a Secret of the type kubernetes.io/tls.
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
resources:
  requests: { cpu: 1, memory: 2Gi }
  limits: { cpu: 2, memory: 2Gi }

# A volume for each instance's copy of the tenants and their deployed code.
# Kubernetes does not allow changes of these values after the installation.
persistence:
  enabled: true
  size: 2Gi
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
  labels: {} # those that your Prometheus selects
  tlsConfig: {} # used if the admin listener has TLS

logLevel: info
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For files that "config" names, such as the CA of Redis.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
