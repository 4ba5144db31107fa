# A Valkey primary and a replica for the Helm chart, without automatic failover.
# They need the Secret cocache, and valkey.conf in the ConfigMap cocache-valkey.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cocache-valkey
spec:
  replicas: 2
  serviceName: cocache-valkey
  selector:
    matchLabels: { app.kubernetes.io/name: cocache-valkey }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cocache-valkey }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        fsGroup: 999
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: cocache-valkey }
      containers:
        - name: valkey
          image: valkey/valkey:9
          command:
            - sh
            - -c
            - |
              [ "$POD" = cocache-valkey-0 ] || set -- --replicaof cocache-valkey 6379
              exec valkey-server /etc/valkey/valkey.conf --dir /data --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" "$@"
          env:
            - name: POD
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: REDIS_PASSWORD
              valueFrom: { secretKeyRef: { name: cocache, key: REDIS_PASSWORD } }
          ports:
            - { name: valkey, containerPort: 6379 }
          readinessProbe:
            tcpSocket: { port: valkey }
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/valkey, readOnly: true }
            - { name: data, mountPath: /data }
      volumes:
        - name: config
          configMap: { name: cocache-valkey }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
---
# Only the primary: instances that used different servers would miss each other's invalidations.
apiVersion: v1
kind: Service
metadata:
  name: cocache-valkey
spec:
  selector: { statefulset.kubernetes.io/pod-name: cocache-valkey-0 }
  ports:
    - { name: valkey, port: 6379, targetPort: valkey }
---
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
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [cocache, cocache-valkey] }
