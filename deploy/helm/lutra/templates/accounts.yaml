{{- if and .Values.auth.accounts .Values.replicas }}
{{- $name := include "lutra.name" . }}
{{- $mode := .Values.tls.mode }}
{{- $security := .Values.podSecurityContext | default dict }}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- $security = omit $security "runAsUser" "runAsGroup" "fsGroup" }}
{{- end -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-accounts
  labels: { {{ include "lutra.label" . }} }
data:
  access.json: {{ toPrettyJson .Values.auth.accounts | b64enc }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # Without Helm's hooks, only a Job with a new name runs again.
  name: {{ $name }}-auth-{{ toJson .Values | sha256sum | trunc 5 }}
  labels: { {{ include "lutra.label" . }} }
  annotations: { helm.sh/hook: "post-install,post-upgrade,post-rollback" }
spec:
  ttlSecondsAfterFinished: 600
  podFailurePolicy:
    rules:
      # A refused file or password will not get better.
      - { action: FailJob, onExitCodes: { operator: In, values: [1, 2, 6] } }
  template:
    metadata:
      # Not the label of the nodes, which the Services select.
      labels: { app.kubernetes.io/name: {{ $name }}-accounts }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{- toYaml $security | nindent 8 }}
      {{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "serviceAccountName" "tolerations" }}
      {{- if $value }}
      {{- dict $field $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      containers:
        - name: apply
          image: {{ include "lutra.image" . }}
          imagePullPolicy: {{ include "lutra.pullPolicy" . }}
          args:
            - auth
            - apply
            - /accounts/access.json
            - --yes
            - --timeout=2m
            - --prune={{ .Values.auth.prune | default false }}
            {{- range until (int .Values.replicas) }}
            - --endpoints={{ include "lutra.scheme" $ }}://{{ $name }}-{{ . }}.{{ include "lutra.podDomain" $ }}:2379
            {{- end }}
            {{- if ne $mode "disabled" }}
            - --cacert=/accounts/tls/ca.crt
            {{- end }}
            {{- if .Values.tls.clientCertAuth }}
            - --cert=/accounts/tls/client.crt
            - --key=/accounts/tls/client.key
            {{- end }}
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: ROOT_PASSWORD
              valueFrom: { secretKeyRef: { name: {{ include "lutra.authSecret" . }}, key: password } }
            - { name: LUTRA_USER, value: "root:$(ROOT_PASSWORD)" }
          resources: { requests: { cpu: 100m, memory: 64Mi }, limits: { cpu: "1", memory: 256Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: accounts, mountPath: /accounts, readOnly: true }
      volumes:
        - name: accounts
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: { name: {{ $name }}-accounts }
              {{- with .Values.auth.passwordsSecret }}
              - secret: { name: {{ quote . }} }
              {{- end }}
              {{- if ne $mode "disabled" }}
              - secret:
                  name: {{ include "lutra.tlsSecret" . }}
                  items:
                    - { key: ca.crt, path: tls/ca.crt }
                    {{- if .Values.tls.clientCertAuth }}
                    {{- $client := ternary "client" "tls" (eq $mode "perPod") }}
                    - { key: {{ $client }}.crt, path: tls/client.crt }
                    - { key: {{ $client }}.key, path: tls/client.key }
                    {{- end }}
              {{- end }}
{{- end }}
