# As people write it for Bitnami's broker with ZooKeeper and for confluentinc/cp-kafka-connect, but for the images.
services:
  kafka:
    image: moldau-for-bitnami-kafka
    environment:
      KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      ALLOW_PLAINTEXT_LISTENER: "yes"

  connect:
    image: moldau-kafka
    depends_on: [kafka]
    environment:
      CONNECT_BOOTSTRAP_SERVERS: kafka:9092
      CONNECT_GROUP_ID: connect
      CONNECT_REST_ADVERTISED_HOST_NAME: connect
      CONNECT_KEY_CONVERTER: org.apache.kafka.connect.storage.StringConverter
      CONNECT_VALUE_CONVERTER: org.apache.kafka.connect.storage.StringConverter
      CONNECT_MOLDAU_ALLOWED_PATHS: /etc/group
    healthcheck:
      test: curl -f http://localhost:8083/connectors
      interval: 5s
      retries: 60

  init:
    image: moldau-kafka
    depends_on:
      connect: {condition: service_healthy}
    entrypoint: [/bin/sh, -ec]
    command:
      - |
        curl -fsS -o /dev/null -X PUT -H 'Content-Type: application/json' http://connect:8083/connectors/lines/config \
          -d '{"connector.class": "FileStreamSourceConnector", "file": "/etc/group", "topic": "lines"}'
        kafka-console-consumer --bootstrap-server kafka:9092 --topic lines --from-beginning --max-messages 1 --timeout-ms 120000
