#!/usr/bin/env bash
# Runs a program of tests/suites/chaos on Moldau nodes with tiered topics, whose small segments leave the disks at once. OUT is a new folder.
#   tests/suites/chaos/tiered.sh                                                    the quick suite, with MOLDAU_EXE or the release build
#   tests/suites/chaos/tiered.sh MOLDAU OUT run.py --faults kill --out OUT          any other run
# The harness has no settings for topics, and its suites have none for nodes. It therefore gets this script in place of moldau and of java.
set -euo pipefail

start_node() {
  # The working directory is that of the node, so that the nodes of one run share the store.
  mkdir -p ../store
  exec "$TIERED_MOLDAU" "$@" --store ../store --set remote.log.manager.task.interval.ms=1000 --set log.retention.check.interval.ms=1000 \
    --set log.initial.task.delay.ms=0 --set rlmm.config.remote.log.metadata.topic.num.partitions=3
}

# The workload takes its topics as they are if they exist.
start_workload() {
  local argument bootstrap partitions=6 minisr=2 topic
  for argument; do
    case $argument in bootstrap=* | partitions=* | minisr=*) local "$argument" ;; esac
  done
  for topic in "app:$partitions" tin:3 tout:3 bank:4; do
    "$TIERED_MOLDAU" topic create "${topic%:*}" --partitions "${topic#*:}" --bootstrap "$bootstrap" -c "min.insync.replicas=$minisr" \
      -c remote.storage.enable=true -c local.retention.bytes=1 -c segment.ms=3000 </dev/null >&2
  done
  exec java "$@"
}

# A run in which no segment has left a disk would pass without tiered storage.
report() {
  local store copied removed status=0
  while read -r store; do
    copied=$(find "$store" -name '*.rsm-manifest' | wc -l)
    removed=$(cat "$store"/../n*/node.log | grep -c 'segments were removed by retention' || true)
    echo "$store: $copied segments; local retention has removed segments $removed times"
    [ "$copied" -gt 0 ] && [ "$removed" -gt 0 ] || status=1
  done < <(find "$1" -type d -path '*/nodes/store' | sort)
  return $status
}

if [ -n "${TIERED_MOLDAU:-}" ]; then
  case $1 in
    start) start_node "$@" ;;
    storage) exec "$TIERED_MOLDAU" "$@" ;;
    *) start_workload "$@" ;;
  esac
fi

self=$(realpath "$0")
chaos=${self%/*}
if [ $# = 0 ]; then
  out=$(mktemp -d "${TMPDIR:-/tmp}/tiered-chaos.XXXXXX")
  set -- "${MOLDAU_EXE:-${self%/*/*/*/*}/src/Moldau/bin/Release/net11.0/moldau}" "$out" suite.sh quick moldau,moldau,moldau "$out"
fi
[ $# -ge 3 ] || { sed -n '2,4s/^# //p' "$0"; exit 2; }
[ -x "$1" ] || { echo "$1 is missing. Run: dotnet build src/Moldau -c Release" >&2; exit 2; }
status=0
TIERED_MOLDAU=$(realpath "$1") MOLDAU_EXE=$self CHAOS_JAVA=$self "$chaos/$3" "${@:4}" || status=$?
report "$2" || status=1
exit $status
