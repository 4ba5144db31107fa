{{- if .Values.podMonitor.enabled }}
{{- $job := printf "cocache-%s/%s" .Release.Namespace .Release.Name }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "cocache.name" . }}
  labels: {{- merge (include "cocache.labels" . | fromYaml) (.Values.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "cocache.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      interval: {{ .Values.podMonitor.interval }}
      relabelings: # the alerts treat each job as one fleet
        - action: replace
          targetLabel: job
          replacement: {{ .Values.podMonitor.job | default (eq $job "cocache-cocache/cocache" | ternary "cocache" $job) | quote }}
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
