#!/usr/bin/env bash
# Times `moldau usage` against one node with 10,000 topics of 100 teams, and prints the median for each form of the command.
#   bench/usage.sh MOLDAU     for example: bench/usage.sh artifacts/moldau/moldau
set -eu
[ $# -eq 1 ] || { echo "usage: bench/usage.sh MOLDAU" >&2; exit 2; }
moldau=$1 rounds=${ROUNDS:-3} teams=${TEAMS:-100} work=$(mktemp -d)
export MOLDAU_BOOTSTRAP=127.0.0.1:${PORT:-19092}
"$moldau" start --data "$work/data" --listen "$MOLDAU_BOOTSTRAP" >"$work/node.log" 2>&1 &
node=$!
trap 'kill -KILL "$node"; wait "$node" 2>/dev/null || true; rm -rf "$work"' EXIT

{
  echo policies:
  for team in $(seq "$teams"); do
    echo "  team$team.: {team: team$team, max-partitions: 200, max-bytes: 2T, configs: {retention.ms: {max: 30d}, retention.bytes: {default: 1G}}}"
  done
  echo topics:
  for team in $(seq "$teams"); do seq -f "  team$team.topic%g: {partitions: 1}" 100; done
} >"$work/teams.yaml"
"$moldau" cluster wait --limit 60
"$moldau" apply -f "$work/teams.yaml" --timeout 120 >/dev/null

for command in 'usage' 'usage --topics' 'usage --json' 'topic list'; do
  for _ in $(seq "$rounds"); do
    start=${EPOCHREALTIME/[.,]/}
    # shellcheck disable=SC2086
    "$moldau" $command >"$work/output" 2>"$work/errors" || { cat "$work/errors" >&2; exit 1; }
    echo $(((${EPOCHREALTIME/[.,]/} - start) / 1000))
  done >"$work/ms"
  grep -q "team$teams\." "$work/output" && ! grep warning "$work/errors" >&2 || { echo "$command is incomplete" >&2; exit 1; }
  echo "$command, $((teams * 100)) topics, median of $rounds: $(sort -n "$work/ms" | sed -n "$(((rounds + 1) / 2))p") ms"
done
