#!/usr/bin/env bash
# Writes the classes of Apache Kafka's server and tools into archives in artifacts/java, from which Java loads them in half the time. Tests use
# them if they are there (tests/support/Moldau.Processes/JavaOptions.cs). Only for the Kafka of the shared folder; does nothing if they are up to date.
set -u
cd "$(dirname "$0")/../.." || exit
peer=${MOLDAU_SHARED:-../shared}/peers/kafka
folder=$PWD/artifacts/java
[[ -z ${KAFKA_HOME:-} && -x $peer/bin/kafka-node ]] || exit 0
command -v java >/dev/null 2>&1 || exit 0
[ "$folder/server.jsa" -nt "$peer/libs" ] && [ "$folder/tools.jsa" -nt "$peer/libs" ] && exit 0

work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null; rm -rf "$work"' EXIT
is_open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
archive() { printf -- '-XX:TieredStopAtLevel=1 -XX:ArchiveClassesAtExit=%s -Xlog:disable' "$work/$1.jsa"; }

port=$((20000 + RANDOM % 10000))
while is_open $port || is_open $((port + 1)); do port=$((port + 2)); done
JAVA_OPTS=$(archive server) "$peer/bin/kafka-node" "$work/node" $port >"$work/log" 2>&1 &
server=$!
for _ in $(seq 300); do is_open $port && break; sleep 0.2; done
KAFKA_HEAP=-Xmx256m JAVA_OPTS=$(archive tools) timeout 60 "$peer/bin/kafka" topics --bootstrap-server 127.0.0.1:$port --create --topic archived >"$work/log" 2>&1
kill $server && wait $server
server=
mkdir -p "$folder"
mv "$work"/*.jsa "$folder"
