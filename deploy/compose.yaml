# A cluster on one machine. Open http://127.0.0.1:8080/ when it runs, or use the client in the image:
#   docker compose --file deploy/compose.yaml up
#   docker compose --file deploy/compose.yaml exec gateway-1 bloom status
# podman compose takes the same arguments.
# It runs the devnet, on which everybody can add blocks. For a network of your own,
# see deploy/kubernetes/README.md and docs/own-network.md.
name: bloomcoin

x-silo: &silo
  image: bloomcoin
  pull_policy: never   # compute-1 builds the image for all of them
  depends_on:
    postgres:
      condition: service_healthy
  read_only: true
  tmpfs: [/tmp]
  volumes: ["socket:/var/run/postgresql"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # 5 s to finish sending answers, and up to 30 s for the silo to leave the cluster.
  stop_grace_period: 45s

x-environment: &environment
  DOTNET_ENVIRONMENT: Cluster
  Bloom__Network: devnet
  Bloom__Storage__ConnectionString: Host=/var/run/postgresql;Database=bloomcoin;Username=bloomcoin

services:
  # The database has no network, so only the containers with the volume of its socket reach it, and they need no password.
  postgres:
    image: postgres:17
    # The settings of docs/postgresql.md, with sizes for a laptop.
    command: [postgres, -c, shared_buffers=256MB, -c, max_wal_size=2GB, -c, checkpoint_timeout=30min, -c, wal_compression=lz4]
    environment:
      POSTGRES_INITDB_ARGS: --data-checksums
      POSTGRES_USER: bloomcoin
      POSTGRES_DB: bloomcoin
      PGUSER: bloomcoin   # for: docker compose --file deploy/compose.yaml exec postgres psql
      POSTGRES_HOST_AUTH_METHOD: trust
    healthcheck:
      # Over TCP, because the server that prepares the database listens only on a socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=bloomcoin]
      interval: 2s
      retries: 150   # recovery after a crash can take minutes
    restart: unless-stopped
    volumes: ["postgres:/var/lib/postgresql/data", "socket:/var/run/postgresql"]
    network_mode: none

  # Silos find each other by their addresses, which are therefore fixed.
  compute-1:
    <<: *silo
    build: ..
    environment:
      <<: *environment
      Bloom__Roles: Compute
      Bloom__Mining__Enabled: "true"
      Bloom__Cluster__SiloName: compute-1
      Bloom__Cluster__AdvertisedAddress: 10.83.33.11
    networks:
      silos:
        ipv4_address: 10.83.33.11

  compute-2:
    <<: *silo
    environment:
      <<: *environment
      Bloom__Roles: Compute
      Bloom__Mining__Enabled: "true"
      Bloom__Cluster__SiloName: compute-2
      Bloom__Cluster__AdvertisedAddress: 10.83.33.12
    networks:
      silos:
        ipv4_address: 10.83.33.12

  gateway-1:
    <<: *silo
    environment:
      <<: *environment
      Bloom__Roles: Gateway
      Bloom__Cluster__SiloName: gateway-1
      Bloom__Cluster__AdvertisedAddress: 10.83.33.21
      Bloom__Http__DashboardLinkFile: /data/dashboard
    volumes: ["socket:/var/run/postgresql", "link:/data"]
    ports: ["127.0.0.1:8080:8080"]
    networks:
      silos:
        ipv4_address: 10.83.33.21

  gateway-2:
    <<: *silo
    environment:
      <<: *environment
      Bloom__Roles: Gateway
      Bloom__Cluster__SiloName: gateway-2
      Bloom__Cluster__AdvertisedAddress: 10.83.33.22
    networks:
      silos:
        ipv4_address: 10.83.33.22

  # Prints the link that opens the dashboard of gateway-1. The link has a token, so the engine keeps no log of this service.
  link:
    image: postgres:17   # for its shell, which the node's image lacks
    entrypoint: [sh, -c, "exec tail -F /link/dashboard 2>/dev/null"]
    depends_on:
      gateway-1:
        condition: service_started
    user: "1654:1654"
    volumes: ["link:/link:ro"]
    logging:
      driver: none
    network_mode: none
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    stop_signal: SIGKILL   # as a container's first process, tail ignores other signals

networks:
  silos:
    ipam:
      config:
        - subnet: 10.83.33.0/24

volumes:
  postgres:
  socket:
  link:
