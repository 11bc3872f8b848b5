# Three silos without a database. ZooKeeper clients reach them on the ports 2181, 2182 and 2183.
# Orleans clients of this machine use 30000, 30001 and 30002, with the certificate in the volume "client".
# The silos reach each other on an inner network, with the certificates that the service "certificates" creates once.
#
#   docker compose -f docker-compose.ensemble.yml up --build
#
# docs/operate/deployment.md shows how to admit clients of other machines.
name: coordination-ensemble

x-silo: &silo
  image: coordination:0.5.0
  # silo1 builds it for all three.
  pull_policy: never
  restart: unless-stopped
  # The last silo waits for a majority while it stops.
  stop_grace_period: 30s
  depends_on:
    certificates:
      condition: service_completed_successfully

x-environment: &environment
  COORDINATION_ENSEMBLE: 1=172.29.81.11:2888,2=172.29.81.12:2888,3=172.29.81.13:2888
  # Set it to true after the first start, so that servers with lost volumes cannot found a second ensemble.
  COORDINATION_NO_FOUNDING: ${COORDINATION_NO_FOUNDING:-false}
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

  silo1:
    <<: *silo
    build: .
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "1"
      COORDINATION_SILO_ADDRESS: 172.29.81.11
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo1
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2181:2181"
      - "127.0.0.1:30000:30000"
    volumes:
      - certificates:/certificates:ro
      - data1:/data
    networks:
      clients:
      inner:
        ipv4_address: 172.29.81.11

  silo2:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "2"
      COORDINATION_SILO_ADDRESS: 172.29.81.12
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo2
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2182:2181"
      - "127.0.0.1:30001:30000"
    volumes:
      - certificates:/certificates:ro
      - data2:/data
    networks:
      clients:
      inner:
        ipv4_address: 172.29.81.12

  silo3:
    <<: *silo
    environment:
      <<: *environment
      COORDINATION_SERVER_ID: "3"
      COORDINATION_SILO_ADDRESS: 172.29.81.13
      COORDINATION_ADVERTISED_GATEWAY_ADDRESS: silo3
    ports:
      - "${COORDINATION_LISTEN:-127.0.0.1}:2183:2181"
      - "127.0.0.1:30002:30000"
    volumes:
      - certificates:/certificates:ro
      - data3:/data
    networks:
      clients:
      inner:
        ipv4_address: 172.29.81.13

networks:
  clients:
  inner:
    internal: true
    ipam:
      config:
        - subnet: 172.29.81.0/24

volumes:
  certificates:
  # What an Orleans client needs, without the key of the silos.
  client:
  data1:
  data2:
  data3:
