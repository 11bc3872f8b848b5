# Three silos without a database. ZooKeeper clients reach them on the ports 2181, 2182 and 2183.
# Orleans clients of this machine use 30000, 30001 and 30002, with the certificate in the volume "client".
# The silos reach each other on an inner network, with the certificates that the service "certificates" creates once.
#
#   docker compose -f docker-compose.ensemble.yml up --build -d --wait    # the console is at http://localhost:8080/
#
# docs/operate/deployment.md#docker-compose has the console's login, the variables, and the other commands.
name: coordination-ensemble

x-silo: &silo
  image: coordination:0.9.0
  # silo1 builds it for all three.
  pull_policy: never
  restart: unless-stopped
  # The last silo waits for a majority while it stops.
  stop_grace_period: 30s
  depends_on:
    certificates:
      condition: service_completed_successfully

x-environment: &environment
  COORDINATION_ENSEMBLE: 1=silo1-inner:2888,2=silo2-inner:2888,3=silo3-inner:2888
  COORDINATION_NO_FOUNDING: ${COORDINATION_NO_FOUNDING:-}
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
    command: ["sh", "/scripts/prepare.sh", "ensemble"]
    volumes:
      # z lets the container read the folder under SELinux.
      - ./docker:/scripts:ro,z
      - certificates:/certificates
      - client:/client
      - secrets:/secrets
      - data1:/data

  silo1:
    <<: *silo
    build: .
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "1"
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo1
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2181:2181"
      - "127.0.0.1:30000:30000"
    volumes:
      - certificates:/certificates:ro
      - secrets:/secrets:ro
      - data1:/data
    networks:
      clients:
      inner:
        aliases: [silo1-inner, silos-inner]

  silo2:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "2"
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo2
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2182:2181"
      - "127.0.0.1:30001:30000"
    volumes:
      - certificates:/certificates:ro
      - secrets:/secrets:ro
      - data2:/data
    networks:
      clients:
      inner:
        aliases: [silo2-inner, silos-inner]

  silo3:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "3"
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo3
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2183:2181"
      - "127.0.0.1:30002:30000"
    volumes:
      - certificates:/certificates:ro
      - secrets:/secrets:ro
      - data3:/data
    networks:
      clients:
      inner:
        aliases: [silo3-inner, silos-inner]

  # It has the port instead of a silo, and starts last, so that a port in use stops no silo.
  console:
    build: docker/console
    restart: unless-stopped
    depends_on: [silo1, silo2, silo3]
    ports:
      - "127.0.0.1:${COORDINATION_CONSOLE_PORT:-8080}:8080"
    networks:
      - console
      - inner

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
  data1:
  data2:
  data3:
