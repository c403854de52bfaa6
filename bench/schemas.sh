#!/usr/bin/env bash
# Writes the same Avro records to a plain topic, one that checks schema ids and one that checks content, in turns, and prints the medians
# of the node's CPU time. Linux only.
#   bench/schemas.sh MOLDAU     for example: bench/schemas.sh artifacts/moldau/moldau
set -eu
[ $# -eq 1 ] || { echo "usage: bench/schemas.sh MOLDAU" >&2; exit 2; }
moldau=$1 rounds=${ROUNDS:-9} records=${RECORDS:-4000000} port=${PORT:-19092} work=$(mktemp -d)
export MOLDAU_BOOTSTRAP=127.0.0.1:$port
"$moldau" start --data "$work/data" --listen "$MOLDAU_BOOTSTRAP" --registry $((port + 10)) >"$work/node.log" 2>&1 &
node=$!
trap 'kill "$node" && wait "$node"; rm -rf "$work"' EXIT

# Schema id 1, two strings of 45 bytes and three numbers: 100 bytes, none of which ends a line.
echo '{"type":"record","name":"R","fields":[{"name":"a","type":"string"},{"name":"b","type":"string"},
  {"name":"c","type":"int"},{"name":"d","type":"long"},{"name":"e","type":"long"}]}' >"$work/r.avsc"
text=$(printf '%045d' 7)
yes "@@@@#Z${text}Z${text}246" | head -n "$records" | tr '@#' '\000\001' >"$work/records"

declare -A configs=([plain]=retention.ms=-1 [ids]=confluent.value.schema.validation=true [content]=moldau.schema.validation=content)
ticks() { awk '{ print $14 + $15 }' "/proc/$node/stat"; }
median() { sort -n "$work/$1.ms" | sed -n "$(((rounds + 1) / 2))p"; }

# The round 0 warms the node up.
for round in $(seq 0 "$rounds"); do
  for name in plain ids content; do
    "$moldau" topic create "$name$round" --config "${configs[$name]}" >/dev/null
    "$moldau" schema register "$name$round-value" "$work/r.avsc" --registry "http://127.0.0.1:$((port + 10))" >/dev/null
    before=$(ticks)
    "$moldau" produce "$name$round" <"$work/records" >/dev/null
    [ "$round" -eq 0 ] || echo $((($(ticks) - before) * 1000 / $(getconf CLK_TCK))) >>"$work/$name.ms"
    "$moldau" topic delete "$name$round" --yes >/dev/null 2>&1
  done
done
plain=$(median plain) ids=$(median ids) content=$(median content)
echo "CPU time of the node for $records records of 100 bytes, median of $rounds:"
echo "plain $plain ms, ids $ids ms ($((100 * ids / plain))%), content $content ms ($((records / 10 / content)) MB/s for all of the node's work)"
