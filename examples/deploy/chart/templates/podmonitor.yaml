{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "cocache.name" . }}
  labels: {{- merge (include "cocache.labels" . | fromYaml) (.Values.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name # the alerts expect job="cocache"
  selector:
    matchLabels: {{- include "cocache.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      interval: {{ .Values.podMonitor.interval }}
      authorization:
        credentials: { name: {{ .Values.podMonitor.tokenSecret | quote }}, key: token }
      {{- if .Values.listeners.admin.tlsSecret }}
      {{- if not .Values.podMonitor.tlsConfig }}
      {{- fail "the admin listener has TLS, so set podMonitor.tlsConfig.serverName to a name in its certificate" }}
      {{- end }}
      scheme: https
      tlsConfig: {{- toYaml .Values.podMonitor.tlsConfig | nindent 8 }}
      {{- end }}
{{- end }}
