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

{{- define "cocache.podLabels" -}}
{{- $selector := include "cocache.selector" . | fromYaml }}
{{- range $name, $_ := .Values.podLabels }}
{{- if hasKey $selector $name }}
{{- fail (printf "podLabels cannot set %s, by which the chart selects its pods" $name) }}
{{- end }}
{{- end }}
{{- merge $selector (.Values.podLabels | default dict) | toYaml }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "cocache.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- .name | default (.create | default false | ternary (include "cocache.name" $) "") }}
{{- end }}
{{- end }}

{{/* Fails before anything is changed if the installed StatefulSet has another policy, which is immutable. */}}
{{- define "cocache.podManagementPolicy" -}}
{{- $name := include "cocache.name" . }}
{{- $policy := .Values.podManagementPolicy | default "OrderedReady" }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "podManagementPolicy" $policy }}
{{- if ne $installed $policy }}
{{- fail (join "\n" (list
  (printf "the StatefulSet %s has podManagementPolicy %s, and Kubernetes cannot change that to %s in place." $name $installed $policy)
  "Nothing was changed. Run this command, which keeps the pods and their volumes, and then repeat the upgrade:"
  (printf "  kubectl -n %s delete statefulset %s --cascade=orphan" .Release.Namespace $name)
  (printf "To keep the policy, set podManagementPolicy=%s. With Parallel, an upgrade can stop the only ready pod." $installed))) }}
{{- end }}
{{- $policy }}
{{- end }}

{{/* An item of volumeClaimTemplates, from its name, size and storageClass. */}}
{{- define "cocache.claim" -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: { name: {{ .name }} }
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .storageClass }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests: { storage: {{ .size | quote }} }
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

{{/* The service's configuration: config.yaml, then the value "config", then what the chart owns, then "configText". */}}
{{- define "cocache.config" -}}
{{- include "cocache.checkConfig" (.Values.config | default dict) }}
{{- $defaults := .Files.Get "config.yaml" | fromYaml }}
{{- with (.Values.disk).size }}
{{- $_ := set $defaults "disk" (dict "dir" "/var/cache/cocache" "max-bytes" (printf "%sB" .)) }}
{{- end }}
{{- if not (or .Values.persistence.enabled (.Values.disk).size (.Values.config).disk) }}
{{- /* An emptyDir shows the node's free space, but not the limit on ephemeral storage at which the pod is evicted. */}}
{{- $_ := set $defaults "disk" (dict "max-bytes" "256MiB") }}
{{- end }}
{{- $config := mergeOverwrite $defaults (deepCopy (.Values.config | default dict)) }}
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
{{- $text := .Values.configText | default "" }}
{{- $sections := fromYaml $text }}
{{- range $name, $_ := $sections }}
{{- if or (has $name (list "listen" "deploy" "shutdown")) (hasKey ($.Values.config | default dict) $name) }}
{{- fail (printf "configText cannot have the section %s, because the chart or the value config sets it" $name) }}
{{- end }}
{{- $_ := unset $config $name }}
{{- end }}
{{- $file := printf "%s\n%s" (toYaml $config) $text }}
{{- $parsed := fromYaml $file }}
{{- if or $sections.Error (ne (len $parsed) (add (len $config) (len $sections) | int)) }}
{{- fail (printf "configText must be YAML with a section at the start of each unindented line, and no ---: %s" ($sections.Error | default $parsed.Error | default "found a second document")) }}
{{- end }}
{{- ternary (toYaml $config) $file (empty $text) }}
{{- end }}
