# All that an operator changes in zookeeper.yml.
x-silo: &silo
  image: coordination-test-silo
  user: "1000"
  environment:
    COORDINATION_REPLACE_ZOOKEEPER: ${REPLACE:-true}
    COORDINATION_ENSEMBLE_SECRET_FILE: /run/secrets/ensemble
  secrets: [ensemble]

services: { zoo1: *silo, zoo2: *silo, zoo3: *silo }

secrets:
  ensemble:
    file: ${SCRATCH}/secret
