{{/* Short enough for the suffixes that a StatefulSet adds to its labels. */}}
{{- define "cocache.name" -}}
{{- ternary .Release.Name (printf "%s-cocache" .Release.Name) (contains "cocache" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "cocache.selector" -}}
app.kubernetes.io/name: cocache
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "cocache.labels" -}}
{{ include "cocache.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The values of the enabled listeners, by name. */}}
{{- define "cocache.listeners" -}}
{{- range $name, $listener := .Values.listeners }}
{{- if dig "enabled" true $listener }}
{{ $name }}: {{ toJson $listener }}
{{- end }}
{{- end }}
{{- end }}

{{/* The service's configuration: config.yaml, then the value "config", then what the chart owns. */}}
{{- define "cocache.config" -}}
{{- $config := mergeOverwrite (.Files.Get "config.yaml" | fromYaml) (deepCopy (.Values.config | default dict)) }}
{{- range $name, $listener := .Values.listeners }}
{{- if not (dig "enabled" true $listener) }}
{{- $_ := unset $config.listen $name }}
{{- else if $listener.tlsSecret }}
{{- $files := dict "cert-file" (printf "/etc/tls/%s/tls.crt" $name) "key-file" (printf "/etc/tls/%s/tls.key" $name) }}
{{- $_ := mergeOverwrite (get $config.listen $name) (dict "tls" $files) }}
{{- end }}
{{- end }}
{{- with .Values.shutdown }}
{{- $_ := set $config "shutdown" (dict "delay" (printf "%ds" (int .delaySeconds)) "timeout" (printf "%ds" (int .timeoutSeconds))) }}
{{- end }}
{{- toYaml $config }}
{{- end }}
