{{- /* Combinations of values. values.schema.json checks each one alone. */}}
{{- $tls := .Values.tls }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" (include "lutra.name" .)) }}
{{- fail (printf "The name %s must start with a letter and have at most 52 lowercase letters, digits and hyphens. Set fullnameOverride." (include "lutra.name" .)) }}
{{- end }}
{{- if eq (has $tls.mode (list "secret" "perPod")) (empty $tls.existingSecret) }}
{{- fail "tls.existingSecret must be set if, and only if, tls.mode is secret or perPod." }}
{{- end }}
{{- if eq (eq $tls.mode "certManager") (empty ($tls.issuerRef).name) }}
{{- fail "tls.issuerRef.name must be set if, and only if, tls.mode is certManager." }}
{{- end }}
{{- if and (or $tls.extraNames $tls.extraIPs) (not (has $tls.mode (list "generated" "certManager"))) }}
{{- fail "tls.extraNames and tls.extraIPs need tls.mode generated or certManager." }}
{{- end }}
{{- if and $tls.clientCertAuth (eq $tls.mode "disabled") }}
{{- fail "tls.clientCertAuth needs TLS." }}
{{- end }}
{{- if and .Values.peers.existingSecret (eq $tls.mode "perPod") }}
{{- fail "peers.existingSecret cannot be combined with tls.mode perPod, where peers use certificates." }}
{{- end }}
{{- if and .Values.auth.existingSecret (not .Values.auth.enabled) }}
{{- fail "auth.existingSecret needs auth.enabled." }}
{{- end }}
{{- if and .Values.auth.accounts (not .Values.auth.enabled) }}
{{- fail "auth.accounts needs auth.enabled." }}
{{- end }}
{{- if and (or .Values.auth.prune .Values.auth.passwordsSecret) (not .Values.auth.accounts) }}
{{- fail "auth.prune and auth.passwordsSecret need auth.accounts." }}
{{- end }}
{{- if and (eq .Values.retention.mode "revision") (not (regexMatch "^[0-9]+$" (include "lutra.scalar" .Values.retention.keep))) }}
{{- fail "retention.keep must be a number if retention.mode is revision." }}
{{- end }}
{{- if hasKey .Values.podLabels "app.kubernetes.io/name" }}
{{- fail "podLabels cannot set app.kubernetes.io/name, which selects the pods." }}
{{- end }}
{{- /* "helm upgrade --reuse-values" from a chart without these values leaves them out. */}}
{{- $backup := .Values.backup | default dict }}
{{- $destination := $backup.destination | default "" }}
{{- if and (not $destination) (or $backup.retention $backup.verifyInterval $backup.keySecret) }}
{{- fail "backup.retention, backup.verifyInterval and backup.keySecret need backup.destination." }}
{{- end }}
{{- if eq (hasPrefix "/" $destination) (empty $backup.existingClaim) }}
{{- fail "backup.existingClaim must be set if, and only if, backup.destination is a path." }}
{{- end }}
{{- $follow := .Values.follow | default dict }}
{{- if and (not $follow.endpoints) (or $follow.userSecret $follow.caSecret $follow.certSecret) }}
{{- fail "follow.userSecret, follow.caSecret and follow.certSecret need follow.endpoints." }}
{{- end }}
{{- if and $follow.endpoints .Values.auth.enabled }}
{{- fail "follow.endpoints needs auth.enabled=false: a standby gets its users from the source, and requires a login if that does." }}
{{- end }}
{{- $isOpen := or (eq $tls.mode "disabled") (has "--insecure-listen" (.Values.extraArgs | default list)) }}
{{- if and $follow.endpoints (not (or $follow.userSecret $follow.certSecret $tls.clientCertAuth $isOpen)) }}
{{- fail "Anybody could use this standby. Set follow.userSecret or tls.clientCertAuth, or add --insecure-listen to extraArgs." }}
{{- end }}
{{- $hasUser := and (.Values.podSecurityContext).runAsUser (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- if and $backup.setOwner (not (and $backup.existingClaim $hasUser)) }}
{{- fail "backup.setOwner needs backup.existingClaim and podSecurityContext.runAsUser, and is not available on OpenShift." }}
{{- end }}
{{- if regexMatch "^/(data|tmp|certs|peers|auth|backup-key|backup-ca|follow-user|follow-ca|follow-cert)(/|$)" $destination }}
{{- fail (printf "backup.destination cannot be %s, where another volume is mounted. Use a path such as /backup." $destination) }}
{{- end }}
{{- if and (values ($backup.s3 | default dict) | compact) (not (hasPrefix "s3://" $destination)) }}
{{- fail "The values of backup.s3 need a backup.destination that begins with s3://." }}
{{- end }}
