{{- $config := include "cocache.config" . }}
{{- $listeners := include "cocache.listeners" . | fromYaml }}
{{- $nativeSidecars := semverCompare ">=1.29.0-0" .Capabilities.KubeVersion.Version }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.listeners.admin.tlsSecret) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "cocache.name" . }}
  labels: {{- include "cocache.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "cocache.name" . }}-pods
  podManagementPolicy: {{ include "cocache.podManagementPolicy" . }}
  minReadySeconds: {{ hasKey .Values "minReadySeconds" | ternary .Values.minReadySeconds 10 }}
  selector:
    matchLabels: {{- include "cocache.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cocache.podLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ sha256sum $config | quote }} # a changed configuration replaces the pods
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with include "cocache.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.shutdown.delaySeconds .Values.shutdown.timeoutSeconds 10 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- with index $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $key, $rule := dict "kubernetes.io/hostname" .Values.spread.nodes "topology.kubernetes.io/zone" .Values.spread.zones }}
        {{- if $rule }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ $rule }}
          labelSelector:
            matchLabels: {{- include "cocache.selector" $ | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- if and .Values.sidecars $nativeSidecars }}
      initContainers:
        {{- range .Values.sidecars }}
        - {{ merge (dict "restartPolicy" "Always") . | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: cocache
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --json, --log-level={{ .Values.logLevel }}, /etc/cocache/config.yaml]
          envFrom:
            - secretRef: { name: {{ .Values.secret | quote }} }
          env:
            - { name: REDIS_ADDRESS, value: {{ .Values.redis.address | quote }} }
            - { name: STATE_DIRECTORY, value: /var/lib/cocache }
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- range $name, $listener := (fromYaml $config).listen }}
            - { name: {{ $name }}, containerPort: {{ splitList ":" $listener.address | last }} }
            {{- end }}
          # /livez responds while loaders are still compiling, so no startup probe is needed.
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: {{ $scheme }} }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/cocache, readOnly: true }
            - { name: state, mountPath: /var/lib/cocache }
            {{- if (.Values.disk).size }}
            - { name: disk, mountPath: /var/cache/cocache }
            {{- end }}
            - { name: tmp, mountPath: /tmp } # sockets of process plug-ins; uploads that are being compiled
            {{- range $name, $listener := $listeners }}
            {{- if $listener.tlsSecret }}
            - { name: tls-{{ $name }}, mountPath: /etc/tls/{{ $name }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- if not $nativeSidecars }}
        {{- range .Values.sidecars }}
        - {{ omit . "restartPolicy" | toJson }}
        {{- end }}
        {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ include "cocache.name" . }} } }
        - { name: tmp, emptyDir: {} }
        {{- if not .Values.persistence.enabled }}
        - { name: state, emptyDir: {} }
        {{- end }}
        {{- range $name, $listener := $listeners }}
        {{- with $listener.tlsSecret }}
        - { name: tls-{{ $name }}, secret: { secretName: {{ quote . }} } }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if or .Values.persistence.enabled (.Values.disk).size }}
  volumeClaimTemplates:
    {{- if .Values.persistence.enabled }}
    {{- include "cocache.claim" (merge (dict "name" "state") .Values.persistence) | nindent 4 }}
    {{- end }}
    {{- if (.Values.disk).size }}
    {{- include "cocache.claim" (merge (dict "name" "disk") .Values.disk) | nindent 4 }}
    {{- end }}
  {{- end }}
