# The values from which deploy/kubernetes/lutra.yaml is rendered. They generate no secret.
image:
  # Users replace only the name of the image, and then it must be pulled.
  pullPolicy: IfNotPresent
tls:
  mode: perPod
  existingSecret: lutra-certs
auth:
  # No pod starts without this Secret, so applying the manifest to an open cluster does not enable users by itself.
  existingSecret: lutra-auth
retention:
  # The nodes' default, which discards nothing in a cluster that has never had it.
  keep: ""
