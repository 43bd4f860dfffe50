{{- /*
What one upgrade must know of the earlier ones, even across a time without pods. "join" and "acceptOlderCopy" are not in the pod
template, so that setting them restarts nothing. "join" waits for a ready pod, so that an upgrade can still repair a failed installation.
*/}}
{{- $name := include "lutra.name" . }}
{{- $directory := .Values.persistence.directory }}
{{- $replicas := int .Values.replicas }}
{{- $before := (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-state")).data | default dict }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $formed := and (eq ($before.directory | default "/data") $directory) (or (eq (toString $before.formed) "true") (gt (int ($live.status).readyReplicas) 0)) }}
{{- $members := max (int $before.members) (int ($live.status).readyReplicas) }}
{{- if and $formed $replicas (le (mul 2 $replicas) $members) }}
{{- fail (printf "replicas: %d of %d members are not a majority. Scale from 7 to 5 to 3 in steps; to get to 1, restore a snapshot (docs/operating/kubernetes.md)." $replicas $members) }}
{{- end }}
{{- $pods := (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml).spec.template | toJson | sha256sum | trunc 16 }}
{{- if and $formed (ne $pods (toString $before.pods)) }}
{{- include "lutra.checkRollout" (dict "root" . "live" $live) }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-state
  labels: { {{ include "lutra.label" . }} }
data:
  directory: {{ $directory }}
  formed: {{ quote $formed }}
  members: {{ $replicas | default $members | quote }}
  join: {{ ternary .Values.join $formed (kindIs "bool" .Values.join) | quote }}
  acceptOlderCopy: {{ .Values.acceptOlderCopy | default false | quote }}
  pods: {{ quote $pods }}
