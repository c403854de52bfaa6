#!/usr/bin/env bash
# Writes the same Avro records to a plain topic, one that checks schema ids and one that checks content, in turns, and prints the medians
# of the node's CPU time. A program without schema validation, such as 0.3.0, adds its time for the plain topic. Linux only.
#   bench/schemas.sh MOLDAU [BASELINE]     for example: bench/schemas.sh artifacts/moldau/moldau
set -eu
[[ $# = [12] ]] || { echo "usage: bench/schemas.sh MOLDAU [BASELINE]" >&2; exit 2; }
moldau=$1 baseline=${2:-} rounds=${ROUNDS:-9} records=${RECORDS:-4000000} port=${PORT:-19092} work=$(mktemp -d)
nodes=()
trap 'kill "${nodes[@]}" && wait; rm -rf "$work"' EXIT

# Node N listens on the port plus 20 N, and its registry 10 above that.
for program in "$@"; do
  own=$((port + 20 * ${#nodes[@]}))
  "$program" start --data "$work/$own" --listen "127.0.0.1:$own" --registry $((own + 10)) --set log.segment.delete.delay.ms=0 \
    >"$work/$own.log" 2>&1 &
  nodes+=($!)
  "$moldau" cluster wait --limit 60 --bootstrap "127.0.0.1:$own"
done

# Schema id 1, two strings of 45 bytes and three numbers: 100 bytes, none of which ends a line.
echo '{"type":"record","name":"R","fields":[{"name":"a","type":"string"},{"name":"b","type":"string"},
  {"name":"c","type":"int"},{"name":"d","type":"long"},{"name":"e","type":"long"}]}' >"$work/r.avsc"
text=$(printf '%045d' 7)
yes "@@@@#Z${text}Z${text}246" | head -n "$records" | tr '@#' '\000\001' >"$work/records"

declare -A configs=([ids]=confluent.value.schema.validation=true [content]=moldau.schema.validation=content)
ticks() { awk '{ print $14 + $15 }' "/proc/$node/stat"; }
median() { sort -n "$work/$1.ms" | sed -n "$(((rounds + 1) / 2))p"; }

# In the first rounds, the JIT compiler takes up to half of a node's CPU time.
warmups=5 names="plain ids content ${baseline:+baseline}"
for round in $(seq $((warmups + rounds))); do
  # The order changes, so that no topic always inherits the state of the same other one.
  for name in $(xargs shuf -e <<<"$names"); do
    number=0
    [ "$name" != baseline ] || number=1
    node=${nodes[number]} own=$((port + 20 * number))
    export MOLDAU_BOOTSTRAP=127.0.0.1:$own
    "$moldau" topic create "$name$round" --config "${configs[$name]:-retention.ms=-1}" >/dev/null
    "$moldau" schema register "$name$round-value" "$work/r.avsc" --registry "http://127.0.0.1:$((own + 10))" >/dev/null
    before=$(ticks)
    "$moldau" produce "$name$round" <"$work/records" >/dev/null
    [ "$round" -le $warmups ] || echo $((($(ticks) - before) * 1000 / $(getconf CLK_TCK))) >>"$work/$name.ms"
    "$moldau" topic delete "$name$round" --yes >/dev/null 2>&1
    # Otherwise the removal of the files would count for the next topic.
    while compgen -G "$work/$own/$name$round-*" >/dev/null; do sleep 0.1; done
  done
done
plain=$(median plain) ids=$(median ids) content=$(median content)
echo "CPU time of the node for $records records of 100 bytes, median of $rounds:"
echo "plain $plain ms, ids $ids ms ($((100 * ids / plain))%), content $content ms ($((records / 10 / content)) MB/s for all of the node's work)"
[ -z "$baseline" ] || echo "baseline $(median baseline) ms: plain takes $((100 * plain / $(median baseline)))% of that"
