# As people write it for confluentinc/cp-kafka, but for the image.
services:
  kafka:
    image: moldau-for-cp-kafka
    command: /etc/confluent/docker/run
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/var/lib/kafka/data"]
    environment:
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:29092,HOST://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_MOLDAU_REGISTRY_LISTENER: 127.0.0.1:8081
      KAFKA_JMX_HOSTNAME: localhost
    healthcheck:
      test: nc -z localhost 9092 && kafka-cluster cluster-id --bootstrap-server localhost:9092 && cub sr-ready 127.0.0.1 8081 30
      interval: 5s
      timeout: 60s
      retries: 60

  init:
    image: moldau-for-cp-kafka
    depends_on:
      kafka: {condition: service_healthy}
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        cub kafka-ready -b kafka:29092 1 120
        kafka-topics --bootstrap-server kafka:29092 --create --if-not-exists --topic orders --partitions 3 --replication-factor 1
        echo from init | kafka-console-producer --bootstrap-server kafka:29092 --topic orders

volumes:
  data:
