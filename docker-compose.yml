# PostgreSQL and three silos on it. ZooKeeper clients reach them on the ports 2181, 2182 and 2183. Orleans clients of this machine
# use 30000, 30001 and 30002, with the certificate in the volume "client". The database and the silo ports are on an inner network.
# The service "certificates" makes the certificates once. `--profile sample` adds two schedulers.
#
#   COORDINATION_PASSWORD='...' docker compose up --build
#
# docs/operate/deployment.md shows how to admit clients of other machines.
name: coordination

x-silo: &silo
  image: coordination:0.5.0
  # silo1 makes it for all three.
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

x-environment: &environment
  COORDINATION_DATABASE: Host=database;Username=coordination;Database=coordination
  # Not in the connection string, where semicolons, quotes and spaces have a meaning.
  PGPASSWORD: ${COORDINATION_PASSWORD:?the password of the database}
  COORDINATION_FORWARD_WRITES: "true"
  COORDINATION_GATEWAY_ADDRESS: 0.0.0.0
  COORDINATION_SILO_TLS: "true"
  COORDINATION_SILO_TLS_TRUST: /certificates/authority.pem
  COORDINATION_TLS_CERTIFICATE: /certificates/silo.pem
  COORDINATION_TLS_KEY: /certificates/silo.key

services:
  certificates:
    # The image that builds the silos; it has openssl.
    image: mcr.microsoft.com/dotnet/sdk:10.0
    network_mode: none
    # 1654 is the user of the silo's image.
    command: ["sh", "/certificates.sh", "/certificates", "coordination", "1654", "/client"]
    volumes:
      - ./docker/certificates.sh:/certificates.sh:ro
      - certificates:/certificates
      - client:/client

  database:
    image: postgres:17-alpine
    restart: unless-stopped
    environment:
      POSTGRES_USER: coordination
      POSTGRES_PASSWORD: ${COORDINATION_PASSWORD:?the password of the database}
      POSTGRES_DB: coordination
      # A damaged page is an error, and not another znode. It counts when the volume is made.
      POSTGRES_INITDB_ARGS: --data-checksums
    volumes:
      - database:/var/lib/postgresql/data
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
      COORDINATION_SILO_ADDRESS: 172.29.80.11
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo1
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2181:2181"
      - "127.0.0.1:30000:30000"
    networks:
      clients:
      inner:
        ipv4_address: 172.29.80.11

  silo2:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SILO_ADDRESS: 172.29.80.12
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo2
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2182:2181"
      - "127.0.0.1:30001:30000"
    networks:
      clients:
      inner:
        ipv4_address: 172.29.80.12

  silo3:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SILO_ADDRESS: 172.29.80.13
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo3
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2183:2181"
      - "127.0.0.1:30002:30000"
    networks:
      clients:
      inner:
        ipv4_address: 172.29.80.13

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
    ipam:
      config:
        - subnet: 172.29.80.0/24

volumes:
  certificates:
  # What an Orleans client needs, without the key of the silos.
  client:
  database:
  results:
