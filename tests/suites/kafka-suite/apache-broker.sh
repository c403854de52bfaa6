#!/usr/bin/env bash
# Starts Apache Kafka 4.3 for a test, in place of broker.sh: apache-broker.sh SERVER.PROPERTIES
set -eu
suites=$(cd "$(dirname "$0")/.." && pwd)
# Some tests configure a class of their own, which is in the jars of the tests.
jars=$("$suites/suites/kafka-jars.sh" 4.3 tests)
exec java -Xmx320m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dlog4j2.configurationFile="$suites/suites/log4j2.properties" \
  ${KIT_JAAS_FILE:+"-Djava.security.auth.login.config=$KIT_JAAS_FILE"} -cp "$jars" kafka.Kafka "$1"
