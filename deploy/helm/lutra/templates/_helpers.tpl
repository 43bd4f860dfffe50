{{- define "lutra.name" -}}
{{ .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-lutra" .Release.Name) (contains "lutra" .Release.Name)) }}
{{- end }}

{{- define "lutra.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* A public image with the default name would be somebody else's. */}}
{{- define "lutra.pullPolicy" -}}
{{ .Values.image.pullPolicy | default (ternary "Never" "IfNotPresent" (eq .Values.image.repository "lutra")) }}
{{- end }}

{{/* Also the selector, which is immutable and must stay that of the manifest of 0.2.0. */}}
{{- define "lutra.label" -}}
app.kubernetes.io/name: {{ include "lutra.name" . }}
{{- end }}

{{/*
What follows a pod's name in its address. Per-pod certificates need only cover the short form. The namespace is the pod's, so that objects
which are restored into another one do not dial the original cluster.
*/}}
{{- define "lutra.podDomain" -}}
{{ include "lutra.name" . }}-peers{{ if ne .Values.tls.mode "perPod" }}.$(POD_NAMESPACE).svc{{ end }}
{{- end }}

{{- define "lutra.peers" -}}
{{- range $ordinal := until (int .Values.replicas | default 3) }}
{{- $pod := printf "%s-%d" (include "lutra.name" $) $ordinal }}
{{- if $ordinal }},{{ end }}{{ $pod }}={{ $pod }}.{{ include "lutra.podDomain" $ }}:2379
{{- end }}
{{- end }}

{{- define "lutra.scheme" -}}
{{ ternary "http" "https" (eq .Values.tls.mode "disabled") }}
{{- end }}

{{/* Independent of the replica count. The short pod names are listed because OpenSSL rejects a wildcard before a single label. */}}
{{- define "lutra.certificateNames" -}}
{{- $name := include "lutra.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $names := list $name (print $name "-peers") "localhost" }}
{{- range list $namespace (print $namespace ".svc") (print $namespace ".svc." .Values.clusterDomain) }}
{{- $names = concat $names (list (print $name "." .) (print $name "-peers." .) (print "*." $name "-peers." .)) }}
{{- end }}
{{- range until 7 }}
{{- $names = append $names (printf "%s-%d.%s-peers" $name . $name) }}
{{- end }}
{{- dict "dnsNames" (concat $names .Values.tls.extraNames) "ipAddresses" (concat (list "127.0.0.1" "::1") .Values.tls.extraIPs) | toYaml }}
{{- end }}

{{/* A generated certificate is immutable, so other names need another Secret. */}}
{{- define "lutra.tlsSecret" -}}
{{- if eq .Values.tls.mode "generated" -}}
{{ include "lutra.name" . }}-tls-{{ include "lutra.certificateNames" . | sha256sum | trunc 8 }}
{{- else -}}
{{ .Values.tls.existingSecret | default (print (include "lutra.name" .) "-tls") }}
{{- end }}
{{- end }}

{{- define "lutra.peerSecret" -}}
{{ .Values.peers.existingSecret | default (print (include "lutra.name" .) "-peers") }}
{{- end }}

{{- define "lutra.authSecret" -}}
{{ .Values.auth.existingSecret | default (print (include "lutra.name" .) "-auth") }}
{{- end }}

{{/* Helm would print a large number from a values file with an exponent. */}}
{{- define "lutra.scalar" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ int64 . }}{{ end }}
{{- end }}

{{/* The number of bytes in a size such as 1.5Gi or 500MB. As for the nodes, units are powers of 1024. */}}
{{- define "lutra.bytes" -}}
{{- $size := include "lutra.scalar" . }}
{{- $units := dict "" 1 "K" 1024 "M" 1048576 "G" 1073741824 "T" 1099511627776 }}
{{- mulf (regexFind "^[0-9.]+" $size) (get $units (regexFind "[KMGT]" $size)) | int64 }}
{{- end }}

{{/* With keep: auto the chart passes a size itself, because its oldest clusters have no default one, and 30 days could fill a volume. */}}
{{- define "lutra.historySize" -}}
{{- $size := include "lutra.scalar" (dig "size" "" .Values.retention) }}
{{- if and (eq $size "") (eq (include "lutra.scalar" .Values.retention.keep) "auto") }}
{{- $size = div (include "lutra.bytes" .Values.persistence.size) 10 }}
{{- with include "lutra.bytes" (.Values.quota | default 0) | int64 }}{{ $size = min $size (div . 4) }}{{ end }}
{{- $size = printf "%dMiB" (max 1 (div $size 1048576)) }}
{{- end }}
{{- $size }}
{{- end }}

{{/*
Immutable, because a rendering without access to the cluster generates new contents, which must not replace those in use.
Kept like the volumes, because clients, stored data and pods that are not updated yet depend on it.
*/}}
{{- define "lutra.generatedSecret" }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  labels: { {{ include "lutra.label" .root }} }
  annotations: { helm.sh/resource-policy: keep }
immutable: true
data: {{- (lookup "v1" "Secret" .root.Release.Namespace .name).data | default .data | toYaml | nindent 2 }}
{{- end }}
