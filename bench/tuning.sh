#!/usr/bin/env bash
# Measures the settings of docs/monitoring/tuning.md: `moldau bench` with one setting changed at a time, on new nodes. Takes three minutes.
#
#   bench/tuning.sh PROGRAM
#
# MEASURE and WARM_UP are the seconds of each run, and DATA is the most that it writes. The nodes listen on 127.0.0.1 from PORT on, and
# keep their data in TMPDIR, which must be on the disk that is to be measured.
set -euo pipefail
moldau=${1:?usage: bench/tuning.sh PROGRAM}
address=127.0.0.1:${PORT:-17092}
folder=$(mktemp -d)
nodes=
stop() { [ -z "$nodes" ] || { kill "$nodes" 2>/dev/null || true; wait "$nodes" || true; }; nodes=; rm -rf "$folder/data"; : >"$folder/log"; }
trap 'stop; rm -rf "$folder"' EXIT

# start NODES DURABILITY
start() {
  stop
  "$moldau" dev --nodes "$1" --set "moldau.durability=$2" --set log.segment.delete.delay.ms=0 --listen "$address" --data "$folder/data" \
    >"$folder/log" 2>&1 </dev/null &
  nodes=$!
  until grep -q ' ready' "$folder/log"; do
    kill -0 "$nodes" 2>/dev/null || { cat "$folder/log" >&2; exit 1; }
    sleep 0.1
  done
}

# bench KIND OPTIONS: measures, and keeps the figures for `figure`.
bench() {
  local data=()
  case $1 in
    produce) data=(--data-max "${DATA:-3G}") ;;
    consume) data=(--data "${DATA:-128M}") ;;
  esac
  # shellcheck disable=SC2086 # OPTIONS has several words.
  figures=$("$moldau" bench "$1" $2 "${data[@]}" --seconds "${MEASURE:-2.5}" --warm-up "${WARM_UP:-1.5}" --bootstrap "$address" --json)
}

# figure NAME DIVISOR DECIMALS
figure() { grep -oE "\"$1\": *[0-9.]+" <<<"$figures" | LC_ALL=C awk -F: -v by="$2" "{ printf \"%.$3f\", \$2 / by }"; }
megabytes() { figure bytesPerSecond 1e6 0; }
percentiles() { echo "$(figure p50 1 1) | $(figure p99 1 1)"; }
label() { [ -z "$1" ] && echo none || echo "\`$1\`"; }

start 1 fsync
# A new node compiles its code in the first seconds.
bench produce ''
bench produce ''
printf '| options of `bench produce` | MB/s | bytes stored for a record |\n|---|---:|---:|\n'
for options in '' '-X batch.size=16384' '-X batch.size=1024' '-X linger.ms=0' '-X max.in.flight.requests.per.connection=1' \
  '-X enable.idempotence=false' '--record-size 100' '--partitions 1' '--partitions 200' '--payload text' \
  '--payload text -X compression.type='{lz4,zstd,gzip}; do
  bench produce "$options"
  echo "| $(label "$options") | $(megabytes) | $(figure storedBytesPerRecord 1 0) |"
done

printf '\n| options of `bench consume -X batch.size=1024` | MB/s |\n|---|---:|\n'
for options in '' '-X max.partition.fetch.bytes=16384'; do
  bench consume "-X batch.size=1024 $options"
  echo "| $(label "$options") | $(megabytes) |"
done

printf '\n| options of `bench latency` | p50 (ms) | p99 (ms) |\n|---|---:|---:|\n'
for options in '' '-X linger.ms=5' '-X linger.ms=50' '-X fetch.min.bytes=65536' '--rate 20000'; do
  bench latency "$options"
  echo "| $(label "$options") | $(percentiles) |"
done

# durability MODE OPTIONS...
durability() {
  start 3 "$1"
  for options in "${@:2}"; do
    bench produce "$options"
    local throughput
    throughput=$(megabytes)
    bench latency "$options"
    echo "| \`$1\` | $(label "$options") | $throughput | $(figure p50 1 1) |"
  done
}

printf '\n| `moldau.durability` | options | MB/s | p50 (ms) |\n|---|---|---:|---:|\n'
durability fsync '-r 3 -c min.insync.replicas=2' '-r 3 -c min.insync.replicas=1' '-r 3 -X acks=1' '-r 3 -X acks=0' '-r 1'
durability pagecache '-r 3 -c min.insync.replicas=2' '-r 1'
