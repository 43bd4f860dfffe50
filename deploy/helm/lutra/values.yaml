# docs/operating/kubernetes.md has the procedures.

# 1, 3, 5 or 7. 0 stops the cluster and keeps its data.
replicas: 3

# The name of the StatefulSet and the Service. Default: the release name, with "-lutra" unless it contains "lutra".
fullnameOverride: ""

image:
  # The default works only where the image was loaded on each node. Otherwise push it to your registry, and name it here.
  repository: lutra
  # Default: the chart's appVersion.
  tag: ""
  # Default: IfNotPresent, but Never for the default repository, because a public image of that name would be somebody else's.
  pullPolicy: ""
imagePullSecrets: []

tls:
  # generated:   Helm creates a CA and a certificate, valid for ten years.
  # secret:      existingSecret has tls.crt, tls.key and ca.crt.
  # certManager: issuerRef issues the certificate.
  # perPod:      existingSecret has the files of "lutra cert init", which also authenticate the peers.
  # disabled:    clients connect without TLS. Peers still use it.
  mode: generated
  existingSecret: ""
  # Such as {name: my-ca, kind: ClusterIssuer}.
  issuerRef: {}
  # More DNS names and IP addresses for a generated or cert-manager certificate.
  extraNames: []
  extraIPs: []
  # Require client certificates signed by ca.crt. Their common name is the user.
  clientCertAuth: false

peers:
  # A Secret with the key "secret", from "lutra cert secret". Default: Helm generates one.
  existingSecret: ""

auth:
  # Enable authentication with the user root before the first client is served. false opens the store to the whole
  # network (--insecure-listen), unless tls.clientCertAuth or follow.endpoints is set.
  enabled: true
  # A Secret with the key "password". Default: Helm generates one.
  existingSecret: ""
  # Roles, users, issuers and bindings, as for "lutra auth apply" (docs/operating/users.md#keeping-access-in-git).
  accounts: {}
  # Delete those that are not listed, except root.
  prune: false
  # A Secret whose keys the users name as password_file.
  passwordsSecret: ""

# true forbids pods with empty volumes to create a cluster. auto: true from the first upgrade that finds a ready pod.
join: auto

# Pods that start on older copies of their volumes do not wait for all members, and lose the writes that no running pod has.
# Set it only if their log asks for it, and only until the cluster serves.
acceptOlderCopy: false

retention:
  # How much history to keep: a duration (periodic) or a number of revisions (revision). 0 keeps everything.
  # auto: 30d, within the size below. "": the nodes' defaults, which a cluster that was created before 0.11.0 does not have.
  mode: periodic
  keep: auto
  # The approximate maximum size of the history; the limit that is reached first applies. 0: no limit.
  # Default: a tenth of persistence.size or a quarter of the quota if keep is auto, otherwise the nodes' default.
  size: ""

backup:
  # Continuous backup: s3://bucket/prefix, or the path at which existingClaim is mounted, such as /backup.
  destination: ""
  # A ReadWriteMany claim, for a destination that is a path.
  existingClaim: ""
  # Most drivers do not apply fsGroup to such a claim. This gives its top directory to podSecurityContext.runAsUser, in an init container
  # that runs as root, which the restricted Pod Security Standard forbids. There, use podSecurityContext.supplementalGroups.
  setOwner: false
  # How far back the store can be restored. Default: 7d.
  retention: ""
  # How often the leader rehearses a restore on its volume, such as 1d. Default: never.
  verifyInterval: ""
  # A Secret with the key "key", which encrypts the backup. Keep a copy outside the cluster.
  keySecret: ""
  s3:
    # The URL of a store other than Amazon S3.
    endpoint: ""
    region: ""
    # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the role of serviceAccountName.
    credentialsSecret: ""
    # A Secret with the key "ca.crt", for an endpoint with a private CA.
    caSecret: ""

follow:
  # Begin as a read-only standby of the etcd at these endpoints, such as [https://etcd1:2379], until "lutra follow takeover".
  # Set auth.enabled=false with it: the cluster gets its users from the source, and requires a login if the source does.
  endpoints: []
  # A Secret with the key "user": NAME:PASSWORD of a user of the source with the role root. Commands in a pod use it too.
  userSecret: ""
  # A Secret with the key "ca.crt", which has signed the source's certificates.
  caSecret: ""
  # A Secret with the keys "tls.crt" and "tls.key": the client certificate for the source.
  certSecret: ""

# Such as 1536Mi. Default: half of resources.limits.memory, from 256Mi to 4Gi.
memoryLimit: ""
# The maximum size of the store, such as 8Gi. Default: none.
quota: ""

resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 1Gi }

persistence:
  # Kubernetes does not allow changing these two in an existing StatefulSet.
  size: 10Gi
  storageClass: ""
  # The data directory. The volume is mounted at /data. Another directory is another cluster, such as a restored one.
  directory: /data

# How to spread the pods: preferred, required or none.
spread:
  zones: preferred
  nodes: preferred

disruptionBudget:
  enabled: true

# A pod becomes ready this long after its start at the earliest, unless it is the only one. This paces rollouts and evictions, so that
# DNS caches learn its new address before the next pod stops.
minReadySeconds: 30
# A pod that is told to stop keeps running while the others need it for a majority, at most for this long.
terminationGracePeriodSeconds: 86400
# "helm upgrade" refuses a rollout that would have to wait for pods that are down, unless they are listed here.
ignoreDownPods: []

# These need the Prometheus Operator.
monitoring:
  podMonitor: false
  alerts: false
  interval: 15s
  # The labels by which Prometheus selects both objects, such as {release: prometheus}.
  labels: {}

service:
  type: ClusterIP
  annotations: {}

# Used only for the names in certificates.
clusterDomain: cluster.local
# Listen on IPv6 as well as IPv4.
ipv6: false

# On OpenShift the three ids are left out, because it assigns its own.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  runAsNonRoot: true
  seccompProfile: { type: RuntimeDefault }

accessLog:
  # Write a line of JSON for each request. The node's own log is on standard error.
  enabled: false
  # Only for keys with these prefixes, such as [shop/]. Default: all requests.
  prefixes: []
  # A file on a volume is rotated, and needs up to 320 MiB there.
  file: /dev/stdout

# More options of "lutra serve", such as --log-format=json.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
# The image is for x64 and ARM64. If you have pushed only one of them, add kubernetes.io/arch.
nodeSelector: { kubernetes.io/os: linux }
affinity: {}
tolerations: []
priorityClassName: ""
# An existing service account, such as one with a role for S3.
serviceAccountName: ""
