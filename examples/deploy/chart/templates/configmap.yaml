apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cocache.name" . }}
  labels: {{- include "cocache.labels" . | nindent 4 }}
data:
  config.yaml: |
    {{- include "cocache.config" . | nindent 4 }}
