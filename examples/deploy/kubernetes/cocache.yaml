apiVersion: apps/v1
kind: Deployment
metadata:
  name: cocache
spec:
  replicas: 2
  selector:
    matchLabels: { app.kubernetes.io/name: cocache }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cocache }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: cocache
          image: cocache
          env:
            - { name: REDIS_ADDRESS, value: "cocache-valkey:6379" }
            - { name: STATE_DIRECTORY, value: /var/lib/cocache }
          envFrom:
            - secretRef: { name: cocache-tokens }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: admin, containerPort: 9090 }
          # /livez responds while loaders are still compiling, so no startup probe is needed.
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            # cpu.weight needs a CPU limit or GOMAXPROCS. With only a request, all CPUs of the node count.
            requests: { cpu: 500m, memory: 1Gi }
            # With cgroup v2, reaching this limit kills the whole container, not one worker. Each JS
            # namespace can briefly use (max-memory + 24 MiB) x min(12, max-instances), so lower those
            # limits for untrusted scripts, or set singleProcessOOMKill on the kubelet.
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/cocache, readOnly: true }
            - { name: tmp, mountPath: /tmp } # sockets of process plug-ins; uploads that are being compiled
            - { name: state, mountPath: /var/lib/cocache } # the disk copy of deployed loaders
      volumes:
        - name: config
          configMap: { name: cocache-config }
        - name: tmp
          emptyDir: {}
        - name: state
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: cocache
spec:
  selector: { app.kubernetes.io/name: cocache }
  ports:
    - { name: http, port: 8080, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cocache
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cocache }
