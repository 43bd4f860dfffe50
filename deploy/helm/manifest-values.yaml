# The values from which deploy/kubernetes/lutra.yaml is rendered. They generate no secret, and match the manifest of 0.2.0.
image:
  # Users replace only the name of the image, and then it must be pulled.
  pullPolicy: IfNotPresent
tls:
  mode: perPod
  existingSecret: lutra-certs
auth:
  enabled: false
retention:
  keep: 0
