# Three nodes on one machine, each with its own volume. For one node behind a proxy, see single/compose.yaml.
# From the repository root:
#
#   bin/todod secret > deploy/todod.secret
#   docker compose -f deploy/compose.yaml up --build --detach
#   docker compose -f deploy/compose.yaml exec n1 /todod user add ann    # prints a link for you
#
# The nodes join with the shared secret. Clients reach them over HTTPS on ports 5451 to 5453 of this machine.
name: todod

x-node: &node
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  environment: # identical on all three nodes, which create the cluster together on their first start
    TODOD_BOOTSTRAP_EXPECT: "3"
    TODOD_JOIN: n1:5454,n2:5454,n3:5454
    TODOD_SECRET_FILE: /run/secrets/todod
    TODOD_BACKUP_DIR: /data/backups # a week of daily backups in each node's volume
  secrets: [todod]
  restart: unless-stopped
  stop_grace_period: 20s
  healthcheck:
    # The image has no shell or curl, so todod itself queries the node.
    test: ["CMD", "/todod", "status"]
    interval: 5s
    timeout: 3s
    retries: 5
    start_period: 10s

services:
  n1:
    <<: *node
    command: ["serve", "--id", "n1", "--advertise-http", "https://localhost:5451", "--advertise-raft", "n1:7454"]
    ports: ["127.0.0.1:5451:5454"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    command: ["serve", "--id", "n2", "--advertise-http", "https://localhost:5452", "--advertise-raft", "n2:7454"]
    ports: ["127.0.0.1:5452:5454"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    command: ["serve", "--id", "n3", "--advertise-http", "https://localhost:5453", "--advertise-raft", "n3:7454"]
    ports: ["127.0.0.1:5453:5454"]
    volumes: ["n3:/data"]

secrets:
  todod:
    file: ./todod.secret # podman-compose needs the dot

volumes:
  n1:
  n2:
  n3:
