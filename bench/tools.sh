#!/usr/bin/env bash
# Times `kafka-topics --list` of Moldau and of Apache Kafka in turns against one node, and prints the medians.
#   bench/tools.sh MOLDAU KAFKA_TOPICS...     for example: bench/tools.sh artifacts/moldau/moldau "$KAFKA_HOME/bin/kafka-topics.sh"
set -eu
[ $# -ge 2 ] || { echo "usage: bench/tools.sh MOLDAU KAFKA_TOPICS..." >&2; exit 2; }
moldau=$1; shift
rounds=${ROUNDS:-9} address=127.0.0.1:${PORT:-19092} work=$(mktemp -d)
"$moldau" start --data "$work/data" --listen "$address" >"$work/node.log" 2>&1 &
node=$!
trap 'kill "$node" && wait "$node"; rm -rf "$work"' EXIT
"$moldau" kafka-topics --bootstrap-server "$address" --create --topic orders >"$work/created" 2>&1 || { cat "$work/created" "$work/node.log" >&2; exit 1; }

# Prints the milliseconds that a tool takes to list the topic.
list() {
  local start=${EPOCHREALTIME/[.,]/}
  [ "$("$@" --bootstrap-server "$address" --list)" = orders ] || { echo "$1 did not list the topic" >&2; exit 1; }
  echo $(((${EPOCHREALTIME/[.,]/} - start) / 1000))
}
median() { sort -n "$1" | sed -n "$(((rounds + 1) / 2))p"; }

for _ in $(seq "$rounds"); do
  list "$moldau" kafka-topics >>"$work/ours"
  list "$@" >>"$work/theirs"
done
ours=$(median "$work/ours") theirs=$(median "$work/theirs")
echo "kafka-topics --list, median of $rounds: Moldau $ours ms, Apache Kafka $theirs ms ($((100 * ours / theirs))%)"
