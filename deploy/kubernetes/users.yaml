# Turns authentication on, with the password of root from a secret:
#   kubectl create secret generic lutra-root --from-literal=user=root:PASSWORD
#   kubectl apply -f users.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: lutra-enable-auth
spec:
  backoffLimit: 10
  template:
    spec:
      restartPolicy: OnFailure
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: enable-auth
          image: lutra:0.3.0
          command: [/bin/sh, -ec]
          args:
            - |
              # An earlier attempt may have done some of the steps.
              lutra auth status -o json | grep -q '"enabled":true' && exit 0
              lutra user get root >/dev/null 2>&1 || lutra user add "$LUTRA_USER"
              lutra role get root >/dev/null 2>&1 || lutra role add root
              lutra user grant-role root root
              lutra auth enable
          env:
            - { name: LUTRA_ENDPOINTS, value: "https://lutra:2379" }
            - { name: LUTRA_CACERT, value: /certs/ca.crt }
            - name: LUTRA_USER
              valueFrom: { secretKeyRef: { name: lutra-root, key: user } }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - name: certs
          secret: { secretName: lutra-certs, defaultMode: 288 } # 0440
