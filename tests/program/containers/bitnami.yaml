# As people write it for bitnami/kafka, but for the image.
services:
  kafka:
    image: moldau-for-bitnami-kafka
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/bitnami/kafka", "./initdb:/docker-entrypoint-initdb.d:ro"]
    environment:
      KAFKA_NODE_ID_COMMAND: echo 1
      KAFKA_CFG_PROCESS_ROLES: broker,controller
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CFG_LISTENERS: PLAINTEXT://:29092,HOST://:9092,CLIENT://:9094,CONTROLLER://:9093
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://:29092,HOST://localhost:9092,CLIENT://localhost:9094
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_CLIENT_USERS: alice,bob
      KAFKA_CLIENT_PASSWORDS: a"b&c,second
      ALLOW_PLAINTEXT_LISTENER: "yes"
    healthcheck:
      test: >-
        test -d /bitnami/kafka/prepared &&
        kafka-topics.sh --list --bootstrap-server localhost:9094 --command-config /opt/bitnami/kafka/config/producer.properties
      interval: 5s
      timeout: 60s
      retries: 60

  init:
    image: moldau-for-bitnami-kafka
    depends_on:
      kafka: {condition: service_healthy}
    command:
      - bash
      - -ec
      - |
        /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server kafka:29092 --create --if-not-exists --topic orders --partitions 3 --replication-factor 1
        echo from init | /opt/bitnami/kafka/bin/kafka-console-producer.sh --bootstrap-server kafka:29092 --topic orders

volumes:
  data:
