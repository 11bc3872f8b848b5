# PostgreSQL and three silos on it. ZooKeeper clients reach them on the ports 2181, 2182 and 2183. Orleans clients of this machine
# use 30000, 30001 and 30002, with the certificate in the volume "client". The database and the silo ports are on an inner network.
# The service "certificates" makes the certificates and the passwords once. `--profile sample` adds two schedulers.
#
#   docker compose up --build -d --wait                   # the console is at http://localhost:8080/
#   docker compose up -d --no-recreate --scale extra=2    # five silos
#
# docs/operate/deployment.md#docker-compose has the console's login, the variables, and the other commands.
name: coordination

x-silo: &silo
  image: coordination:0.9.0
  # silo1 builds it for all.
  pull_policy: never
  restart: unless-stopped
  # A stop waits for up to twenty seconds for a database that is silent.
  stop_grace_period: 30s
  depends_on:
    database:
      condition: service_healthy
    certificates:
      condition: service_completed_successfully
  volumes:
    - certificates:/certificates:ro
    - secrets:/secrets:ro
  networks:
    clients:
    inner:
      aliases: [silos-inner]

x-environment: &environment
  COORDINATION_DATABASE: Host=database;Username=coordination;Database=coordination
  # docker/compose.sh turns these into the silo's addresses and its superuser, and reads the other files in /secrets.
  SILO_INNER_NETWORK: ${COMPOSE_PROJECT_NAME}_inner
  SILO_SUPERUSER_FILE: /secrets/superuser
  COORDINATION_CONSOLE: "true"
  COORDINATION_GATEWAY_ADDRESS: 0.0.0.0
  COORDINATION_SILO_TLS: "true"
  COORDINATION_SILO_TLS_TRUST: /certificates/authority.pem
  COORDINATION_TLS_CERTIFICATE: /certificates/silo.pem
  COORDINATION_TLS_KEY: /certificates/silo.key

services:
  certificates:
    # The image that builds the silos; it has openssl.
    image: mcr.microsoft.com/dotnet/sdk:11.0
    network_mode: none
    command: ["sh", "/scripts/prepare.sh", "postgresql"]
    environment:
      COORDINATION_PASSWORD: ${COORDINATION_PASSWORD:-}
    volumes:
      # z lets the container read the folder under SELinux.
      - ./docker:/scripts:ro,z
      - certificates:/certificates
      - client:/client
      - secrets:/secrets
      # Only to see whether this is a new installation.
      - database:/database:ro

  database:
    image: postgres:17-alpine
    restart: unless-stopped
    depends_on:
      certificates:
        condition: service_completed_successfully
    environment:
      POSTGRES_USER: coordination
      POSTGRES_PASSWORD_FILE: /secrets/database
      POSTGRES_DB: coordination
      # A damaged page is an error, and not another znode. It counts when the volume is made.
      POSTGRES_INITDB_ARGS: --data-checksums
    volumes:
      - database:/var/lib/postgresql/data
      - secrets:/secrets:ro
    networks:
      - inner
    healthcheck:
      # By TCP: the server that first makes the database answers on its socket alone.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "coordination", "-d", "coordination"]
      interval: 2s
      timeout: 3s
      retries: 30

  silo1:
    <<: *silo
    build: .
    environment:
      <<: *environment
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo1
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2181:2181"
      - "127.0.0.1:30000:30000"

  silo2:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo2
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2182:2181"
      - "127.0.0.1:30001:30000"

  silo3:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo3
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2183:2181"
      - "127.0.0.1:30002:30000"

  # Further silos. They publish no port, so they serve only the containers in the network "clients".
  extra:
    <<: *silo
    environment: *environment
    deploy:
      replicas: ${COORDINATION_EXTRA_SILOS:-0}

  # It has the port instead of a silo, and starts last, so that a port in use stops no silo. It does not depend on
  # extra: without this file, `docker compose start` does not find a service that has no containers.
  console:
    build: docker/console
    restart: unless-stopped
    depends_on: [silo1, silo2, silo3]
    ports:
      - "127.0.0.1:${COORDINATION_CONSOLE_PORT:-8080}:8080"
    networks:
      - console
      - inner

  scheduler:
    profiles: [sample]
    build:
      context: .
      dockerfile: samples/Scheduler/Dockerfile
    deploy:
      replicas: 2
    restart: unless-stopped
    depends_on:
      certificates:
        condition: service_completed_successfully
    environment:
      Coordination__Gateways: >-
        silo1:30000,silo2:30000,silo3:30000;Certificate=/client/client.pem;Key=/client/client.key;Trust=/client/authority.pem
      Coordination__SessionTimeoutSeconds: "10"
    volumes:
      - client:/client:ro
      - results:/results
    networks:
      - clients

networks:
  clients:
  inner:
    internal: true
  # Docker publishes no port of a container that has only internal networks.
  console:

volumes:
  certificates:
  # What an Orleans client needs, without the key of the silos.
  client:
  # The passwords. Mount it in no client.
  secrets:
  database:
  results:
