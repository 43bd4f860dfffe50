# Three nodes for development, on localhost:2379, 2479 and 2579, without TLS or authentication.
# It needs the image from docs/getting-started/install.md#container.
name: lutra

x-node: &node
  image: lutra:0.12.0
  # An image of this name on Docker Hub would be somebody else's.
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  restart: unless-stopped
  # A node is ready once the cluster serves requests. "docker compose up --wait" waits for that.
  # "-Y off" ignores the proxy that Docker may pass to every container.
  healthcheck:
    test: [CMD, wget, -Y, "off", -qO-, "http://127.0.0.1:2379/readyz"]
    interval: 5s
    start_period: 1m

x-settings: &settings
  LUTRA_PEERS: 1=lutra-1:2379,2=lutra-2:2379,3=lutra-3:2379
  LUTRA_LISTEN: 0.0.0.0:2379
  LUTRA_INSECURE_LISTEN: "true"

services:
  lutra-1:
    <<: *node
    command: [serve, --id=1, "--addr=lutra-1:2379"]
    environment: *settings
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["data-1:/data"]
  lutra-2:
    <<: *node
    command: [serve, --id=2, "--addr=lutra-2:2379"]
    environment: *settings
    ports: ["127.0.0.1:2479:2379"]
    volumes: ["data-2:/data"]
  lutra-3:
    <<: *node
    command: [serve, --id=3, "--addr=lutra-3:2379"]
    environment: *settings
    ports: ["127.0.0.1:2579:2379"]
    volumes: ["data-3:/data"]

volumes:
  data-1:
  data-2:
  data-3:
