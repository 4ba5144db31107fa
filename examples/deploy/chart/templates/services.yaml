{{- range $name, $listener := include "cocache.listeners" . | fromYaml }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cocache.name" $ }}-{{ $name }}
  labels: {{- include "cocache.labels" $ | nindent 4 }}
  {{- with $listener.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- omit $listener.service "port" "annotations" | toYaml | nindent 2 }}
  selector: {{- include "cocache.selector" $ | nindent 4 }}
  ports:
    - { name: {{ $name }}, port: {{ $listener.service.port }}, targetPort: {{ $name }} }
{{- end }}
---
# Gives each pod a DNS name, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cocache.name" . }}-pods
  labels: {{- include "cocache.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "cocache.selector" . | nindent 4 }}
