# Three nodes with TLS. Do not apply it as it is: name your own image, and create the certificates first
# (docs/getting-started/install.md). Rendered from deploy/helm (CONTRIBUTING.md).
---
# Source: lutra/templates/disruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lutra
  labels: { app.kubernetes.io/name: lutra }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lutra }
---
# Source: lutra/templates/state.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: lutra-state
  labels: { app.kubernetes.io/name: lutra }
data:
  directory: /data
  formed: "false"
  members: "3"
  join: "false"
  acceptOlderCopy: "false"
  pods: "fbf41029a2c5a333"
---
# Source: lutra/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: lutra
  labels: { app.kubernetes.io/name: lutra }
spec:
  type: ClusterIP
  selector: { app.kubernetes.io/name: lutra }
  ports:
    - { name: client, port: 2379 }
---
# Source: lutra/templates/services.yaml
# Gives each pod a name, also before it is ready: the nodes find each other by it.
apiVersion: v1
kind: Service
metadata:
  name: lutra-peers
  labels: { app.kubernetes.io/name: lutra }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: lutra }
  ports:
    - { name: client, port: 2379 }
---
# Source: lutra/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lutra
  labels: { app.kubernetes.io/name: lutra }
spec:
  serviceName: lutra-peers
  replicas: 3
  # No pod is ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: lutra }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: lutra
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 86400
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: lutra }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: lutra }
      containers:
        - name: lutra
          image: lutra:0.12.0
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --id=$(POD_NAME)
            - --addr=$(POD_NAME).lutra-peers:2379
            - --listen=0.0.0.0:2379
            - --listen-metrics=0.0.0.0:2381
            - --peers=lutra-0=lutra-0.lutra-peers:2379,lutra-1=lutra-1.lutra-peers:2379,lutra-2=lutra-2.lutra-peers:2379
            - --auto-membership
            - --dir=/data
            - --cert-file=/certs/$(POD_NAME).crt
            - --key-file=/certs/$(POD_NAME).key
            - --trusted-ca-file=/certs/ca.crt
            - --peer-cert-file=/certs/$(POD_NAME)-peer.crt
            - --peer-key-file=/certs/$(POD_NAME)-peer.key
            - --peer-trusted-ca-file=/certs/peer-ca.crt
            - --initial-root-password-file=/auth/password
            - --auto-compaction-mode=periodic
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: LUTRA_ACCEPT_OLDER_COPY
              valueFrom: { configMapKeyRef: { name: lutra-state, key: acceptOlderCopy, optional: true } }
            - name: LUTRA_JOIN
              valueFrom: { configMapKeyRef: { name: lutra-state, key: join } }
            # The controller stops a pod for a rollout even while another one is down. A variable, which older images ignore.
            - { name: LUTRA_KEEP_MAJORITY, value: "true" }
            # For client commands in "kubectl exec".
            - { name: LUTRA_ENDPOINTS, value: "https://$(POD_NAME).lutra-peers:2379" }
            - { name: LUTRA_CACERT, value: /certs/ca.crt }
            - name: ROOT_PASSWORD
              valueFrom: { secretKeyRef: { name: lutra-auth, key: password } }
            - { name: LUTRA_USER, value: "root:$(ROOT_PASSWORD)" }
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
            httpGet: { path: /readyz, port: metrics }
            # Paces a rollout. Before Kubernetes 1.34, a Parallel StatefulSet does not wait for minReadySeconds.
            initialDelaySeconds: 30
            periodSeconds: 2
            timeoutSeconds: 6
          lifecycle:
            # The port stays open until every proxy has removed the pod from the Service.
            preStop: { exec: { command: [sleep, "5"] } }
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: auth, mountPath: /auth, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        # For "lutra snapshot restore -".
        - { name: tmp, emptyDir: {} }
        - name: auth
          secret: { secretName: lutra-auth, defaultMode: 288 } # 0440
        - name: certs
          secret: { secretName: lutra-certs, defaultMode: 288 } # 0440
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
