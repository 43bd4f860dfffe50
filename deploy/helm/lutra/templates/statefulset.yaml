{{- $name := include "lutra.name" . }}
{{- $image := include "lutra.image" . }}
{{- $pullPolicy := include "lutra.pullPolicy" . }}
{{- $mode := .Values.tls.mode }}
{{- $address := printf "$(POD_NAME).%s:2379" (include "lutra.podDomain" .) }}
{{- $interfaces := ternary "[::]" "0.0.0.0" .Values.ipv6 }}
{{- $certificate := ternary "$(POD_NAME)" "tls" (eq $mode "perPod") }}
{{- $backup := .Values.backup | default dict }}
{{- $follow := .Values.follow | default dict }}
{{- $s3 := $backup.s3 | default dict }}
{{- $security := .Values.podSecurityContext | default dict }}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- $security = omit $security "runAsUser" "runAsGroup" "fsGroup" }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { {{ include "lutra.label" . }} }
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ .Values.replicas }}
  # No pod is ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { {{ include "lutra.label" . }} }
  template:
    metadata:
      labels: {{- merge (include "lutra.label" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: {{ toJson (.Values.auth.accounts).issuers | contains "/var/run/secrets/kubernetes.io/" }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 86400 | int64 }}
      securityContext: {{- toYaml $security | nindent 8 }}
      {{- range $field, $value := pick .Values "affinity" "imagePullSecrets" "nodeSelector" "priorityClassName" "serviceAccountName" "tolerations" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range $key, $rule := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.nodes }}
        {{- if ne $rule "none" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq $rule "required") }}
          {{- if eq $rule "required" }}
          minDomains: 3
          nodeTaintsPolicy: Honor
          {{- end }}
          labelSelector:
            matchLabels: { {{ include "lutra.label" $ }} }
        {{- end }}
        {{- end }}
      {{- if $backup.setOwner }}
      initContainers:
        - name: backup-owner
          image: {{ $image }}
          imagePullPolicy: {{ $pullPolicy }}
          # A server that denies this to root must not keep the store from starting.
          command: [sh, -c, 'chown "$1" "$2" || true', sh, {{ int64 $security.runAsUser | quote }}, {{ quote $backup.destination }}]
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            runAsUser: 0
            runAsNonRoot: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [CHOWN] }
          volumeMounts:
            - { name: backup, mountPath: {{ quote $backup.destination }} }
      {{- end }}
      containers:
        - name: lutra
          image: {{ $image }}
          imagePullPolicy: {{ $pullPolicy }}
          args:
            - serve
            - --id=$(POD_NAME)
            - --addr={{ $address }}
            - --listen={{ $interfaces }}:2379
            - --listen-metrics={{ $interfaces }}:2381
            - --peers={{ include "lutra.peers" . }}
            - --auto-membership
            - --dir={{ .Values.persistence.directory }}
            {{- if or (eq $mode "disabled") (not (or .Values.auth.enabled .Values.tls.clientCertAuth $follow.endpoints)) }}
            - --insecure-listen
            {{- end }}
            {{- if ne $mode "disabled" }}
            - --cert-file=/certs/{{ $certificate }}.crt
            - --key-file=/certs/{{ $certificate }}.key
            {{- end }}
            {{- if or .Values.tls.clientCertAuth (eq $mode "perPod") }}
            - --trusted-ca-file=/certs/ca.crt
            {{- end }}
            {{- if .Values.tls.clientCertAuth }}
            - --client-cert-auth
            {{- end }}
            {{- if eq $mode "perPod" }}
            - --peer-cert-file=/certs/$(POD_NAME)-peer.crt
            - --peer-key-file=/certs/$(POD_NAME)-peer.key
            - --peer-trusted-ca-file=/certs/peer-ca.crt
            {{- else }}
            - --peer-secret-file=/peers/secret
            {{- end }}
            {{- if .Values.auth.enabled }}
            - --initial-root-password-file=/auth/password
            {{- end }}
            {{- with $follow.endpoints }}
            - {{ printf "--follow=%s" (join "," .) | quote }}
            {{- end }}
            {{- if $follow.userSecret }}
            - --follow-user-file=/follow-user/user
            {{- end }}
            {{- if $follow.caSecret }}
            - --follow-cacert=/follow-ca/ca.crt
            {{- end }}
            {{- if $follow.certSecret }}
            - --follow-cert=/follow-cert/tls.crt
            - --follow-key=/follow-cert/tls.key
            {{- end }}
            - --auto-compaction-mode={{ .Values.retention.mode }}
            {{- with include "lutra.scalar" .Values.retention.keep }}
            - --auto-compaction-retention={{ eq . "auto" | ternary "30d" . }}
            {{- end }}
            {{- with include "lutra.historySize" . }}
            - --auto-compaction-size={{ . }}
            {{- end }}
            {{- with .Values.memoryLimit }}
            - --memory-limit={{ include "lutra.scalar" . }}
            {{- end }}
            {{- with .Values.quota }}
            - --quota={{ include "lutra.scalar" . }}
            {{- end }}
            {{- if (.Values.accessLog).enabled }}
            - {{ print "--access-log=" (.Values.accessLog.file | default "/dev/stdout") | quote }}
            {{- with .Values.accessLog.prefixes }}
            - {{ print "--access-log-prefixes=" (join "," . | replace "$" "$$") | quote }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- if ne $mode "perPod" }}
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            {{- end }}
            - name: LUTRA_ACCEPT_OLDER_COPY
              valueFrom: { configMapKeyRef: { name: {{ $name }}-state, key: acceptOlderCopy, optional: true } }
            - name: LUTRA_JOIN
              valueFrom: { configMapKeyRef: { name: {{ $name }}-state, key: join } }
            # The controller stops a pod for a rollout even while another one is down. A variable, which older images ignore.
            - { name: LUTRA_KEEP_MAJORITY, value: "true" }
            {{- /* DNS may still have the address of a pod's predecessor, but the user's own certificate may lack localhost. */}}
            {{- $ownNode := ternary $address "localhost:2379" (has $mode (list "secret" "perPod")) }}
            # For client commands in "kubectl exec".
            - { name: LUTRA_ENDPOINTS, value: "{{ include "lutra.scheme" . }}://{{ $ownNode }}" }
            {{- if ne $mode "disabled" }}
            - { name: LUTRA_CACERT, value: /certs/ca.crt }
            {{- end }}
            {{- if .Values.tls.clientCertAuth }}
            {{- $client := ternary "client" "tls" (eq $mode "perPod") }}
            - { name: LUTRA_CERT, value: /certs/{{ $client }}.crt }
            - { name: LUTRA_KEY, value: /certs/{{ $client }}.key }
            {{- end }}
            {{- if .Values.auth.enabled }}
            - name: ROOT_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ include "lutra.authSecret" . }}, key: password } }
            - { name: LUTRA_USER, value: "root:$(ROOT_PASSWORD)" }
            {{- else if $follow.userSecret }}
            - name: LUTRA_USER
              valueFrom: { secretKeyRef: { name: {{ quote $follow.userSecret }}, key: user } }
            {{- end }}
            {{- /* As variables, so that "lutra backup" in "kubectl exec" has them too. */}}
            {{- $variables := dict "LUTRA_BACKUP_TO" $backup.destination "LUTRA_BACKUP_RETENTION" $backup.retention "LUTRA_BACKUP_VERIFY_INTERVAL" $backup.verifyInterval "AWS_ENDPOINT_URL_S3" $s3.endpoint "AWS_REGION" $s3.region }}
            {{- if $backup.keySecret }}{{ $_ := set $variables "LUTRA_BACKUP_KEY_FILE" "/backup-key/key" }}{{ end }}
            {{- if $s3.caSecret }}{{ $_ := set $variables "AWS_CA_BUNDLE" "/backup-ca/ca.crt" }}{{ end }}
            {{- range $variable, $value := $variables }}
            {{- if $value }}
            - { name: {{ $variable }}, value: {{ quote $value }} }
            {{- end }}
            {{- end }}
            {{- if $s3.credentialsSecret }}
            {{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
            - name: {{ . }}
              valueFrom: { secretKeyRef: { name: {{ quote $s3.credentialsSecret }}, key: {{ . }} } }
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: client, containerPort: 2379 }
            - { name: metrics, containerPort: 2381 }
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 6
            failureThreshold: 300
            terminationGracePeriodSeconds: 35
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 6
            terminationGracePeriodSeconds: 35
          readinessProbe:
            {{- if $follow.endpoints }}
            # A follower whose source is lost stays in the Service, for serializable reads and a forced takeover.
            httpGet: { path: "/readyz?exclude=source_read", port: metrics }
            {{- else }}
            httpGet: { path: /readyz, port: metrics }
            {{- end }}
            # Paces a rollout. Before Kubernetes 1.34, a Parallel StatefulSet does not wait for minReadySeconds.
            initialDelaySeconds: {{ ternary 0 .Values.minReadySeconds (eq (int .Values.replicas) 1) }}
            periodSeconds: 2
            timeoutSeconds: 6
          lifecycle:
            # The port stays open until every proxy has removed the pod from the Service.
            preStop: { exec: { command: [sleep, "5"] } }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          {{- $secrets := dict }}
          {{- if ne $mode "disabled" }}{{ $_ := set $secrets "certs" (include "lutra.tlsSecret" .) }}{{ end }}
          {{- if ne $mode "perPod" }}{{ $_ := set $secrets "peers" (include "lutra.peerSecret" .) }}{{ end }}
          {{- if .Values.auth.enabled }}{{ $_ := set $secrets "auth" (include "lutra.authSecret" .) }}{{ end }}
          {{- with $backup.keySecret }}{{ $_ := set $secrets "backup-key" . }}{{ end }}
          {{- with $s3.caSecret }}{{ $_ := set $secrets "backup-ca" . }}{{ end }}
          {{- with $follow.userSecret }}{{ $_ := set $secrets "follow-user" . }}{{ end }}
          {{- with $follow.caSecret }}{{ $_ := set $secrets "follow-ca" . }}{{ end }}
          {{- with $follow.certSecret }}{{ $_ := set $secrets "follow-cert" . }}{{ end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- range $volume, $_ := $secrets }}
            - { name: {{ $volume }}, mountPath: /{{ $volume }}, readOnly: true }
            {{- end }}
            {{- if $backup.existingClaim }}
            - { name: backup, mountPath: {{ quote $backup.destination }} }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # For "lutra snapshot restore -".
        - { name: tmp, emptyDir: {} }
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret: { secretName: {{ $secret }}, defaultMode: 288 } # 0440
        {{- end }}
        {{- with $backup.existingClaim }}
        - name: backup
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.persistence.size }} } }
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
