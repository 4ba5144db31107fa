# A single Valkey that evicts nothing. Stores, deployments and tenants also need persistence.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cocache-valkey
spec:
  replicas: 1
  strategy: { type: Recreate } # instances connected to different servers would miss each other's invalidations
  selector:
    matchLabels: { app.kubernetes.io/name: cocache-valkey }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cocache-valkey }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: valkey
          image: valkey/valkey:8
          command: [valkey-server, --save, "", --maxmemory, 256mb, --maxmemory-policy, noeviction]
          ports:
            - { name: valkey, containerPort: 6379 }
          readinessProbe:
            tcpSocket: { port: valkey }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
apiVersion: v1
kind: Service
metadata:
  name: cocache-valkey
spec:
  selector: { app.kubernetes.io/name: cocache-valkey }
  ports:
    - { name: valkey, port: 6379, targetPort: valkey }
---
# Valkey has no password here, so only cocache may connect to it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cocache-valkey
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: cocache-valkey }
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: cocache }
