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

{{/* Removes the keys whose value is null, from a map and the maps in it. */}}
{{- define "cocache.removeNulls" -}}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}
{{- $_ := unset $ $key }}
{{- else if kindIs "map" $value }}
{{- include "cocache.removeNulls" $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Fails if the value "config" has a field that belongs to the chart. */}}
{{- define "cocache.checkConfig" -}}
{{- if hasKey . "shutdown" }}
{{- fail "config.shutdown belongs to the chart; set shutdown.delaySeconds and shutdown.timeoutSeconds" }}
{{- end }}
{{- range $name, $listener := .listen }}
{{- if hasKey $listener "address" }}
{{- fail (printf "config.listen.%s.address belongs to the chart; set listeners.%s.service.port" $name $name) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The service's configuration: config.yaml, then the value "config", then what the chart owns. */}}
{{- define "cocache.config" -}}
{{- include "cocache.checkConfig" (.Values.config | default dict) }}
{{- $config := mergeOverwrite (.Files.Get "config.yaml" | fromYaml) (deepCopy (.Values.config | default dict)) }}
{{- include "cocache.removeNulls" $config }}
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
