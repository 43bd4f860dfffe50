# A cluster of three nodes with TLS. Make the certificates and the secret first (docs/install.md), then: kubectl apply -f lutra.yaml
apiVersion: v1
kind: Service
metadata:
  name: lutra
  labels: { app.kubernetes.io/name: lutra }
spec:
  selector: { app.kubernetes.io/name: lutra }
  ports:
    - name: client
      port: 2379
---
# Gives each node a name of its own, also before it is ready: nodes find each other by it.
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
    - name: client
      port: 2379
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lutra
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lutra }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lutra
  labels: { app.kubernetes.io/name: lutra }
spec:
  serviceName: lutra-peers
  replicas: 3
  # All nodes must start at once: the cluster is created when each has heard the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: lutra }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lutra }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: lutra }
      containers:
        - name: lutra
          image: lutra:0.3.0
          args:
            - serve
            - --id=$(POD_NAME)
            - --addr=$(POD_NAME).lutra-peers:2379
            - --listen=0.0.0.0:2379
            - --peers=lutra-0.lutra-peers:2379,lutra-1.lutra-peers:2379,lutra-2.lutra-peers:2379
            - --dir=/data
            - --listen-metrics=0.0.0.0:2381
            - --cert-file=/certs/$(POD_NAME).crt
            - --key-file=/certs/$(POD_NAME).key
            - --peer-cert-file=/certs/$(POD_NAME)-peer.crt
            - --peer-key-file=/certs/$(POD_NAME)-peer.key
            - --peer-trusted-ca-file=/certs/peer-ca.crt
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: metrics, containerPort: 2381 }
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - name: certs
          secret: { secretName: lutra-certs, defaultMode: 288 } # 0440
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
