# One node behind Caddy, with daily backups. Point a name to this machine, and run in this folder:
#
#   echo DOMAIN=todo.example.org > .env
#   docker volume create todod-single_data
#   docker compose up --build --detach
#   docker compose exec todod /todod user add ann    # prints a link for you
#
# "In containers" in ../docs/install.md says how to upgrade, and how to use a proxy that you already have.
name: todod-single

services:
  todod:
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    hostname: todod # a new node is named after its host
    environment:
      TODOD_ADVERTISE_HTTP: https://${DOMAIN:?write DOMAIN=todo.example.org with your name into the file .env}
      TODOD_PROXY: 172.16.54.2 # not the whole network, because strangers can arrive through its gateway
      TODOD_RAFT: 127.0.0.1:7454 # there are no other nodes
      TODOD_BACKUP_DIR: /data/backups # a week of daily backups
    volumes: ["data:/data"]
    networks: [proxy]
    restart: unless-stopped
    stop_grace_period: 20s
    read_only: true
    cap_drop: [ALL]
    healthcheck:
      # The image has no shell or curl, so todod itself queries the node.
      test: ["CMD", "/todod", "status"]
      interval: 5s
      timeout: 3s
      retries: 5
      start_period: 10s

  caddy:
    image: caddy:2
    command: ["caddy", "reverse-proxy", "--from", "${DOMAIN}", "--to", "todod:5454"]
    ports: ["80:80", "443:443", "443:443/udp"]
    volumes: ["caddy:/data"] # its certificates
    networks:
      proxy:
        ipv4_address: 172.16.54.2
    restart: unless-stopped

networks:
  proxy:
    name: todod-proxy
    ipam:
      config: # if your network uses these addresses, change 172.16.54 everywhere in this file
        - subnet: 172.16.54.0/24
          gateway: 172.16.54.1
          ip_range: 172.16.54.128/25 # Docker assigns only these, so no other container gets the proxy's address

volumes:
  data:
    external: true # so that 'docker compose down --volumes' deletes neither the lists nor their backups
    name: ${COMPOSE_PROJECT_NAME:-todod-single}_data # the name that it has always had
  caddy:
