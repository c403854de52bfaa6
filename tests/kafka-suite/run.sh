#!/usr/bin/env bash
# Runs Apache Kafka's own integration tests against this build of Moldau, and compares the result with passing.txt.
#   run.sh [REGEX]    the listed tests whose id matches
#   run.sh -a WHAT... all tests of the classes that match a regular expression, or of CLASS#METHODS; those that pass are added to the list
# Exit code 1 if a listed test does not pass.
set -u
here=$(cd "$(dirname "$0")" && pwd)
list=$here/passing.txt
suite=${KAFKA_SUITE:-${MOLDAU_SHARED:-$here/../../../shared}/kafka-suite}
[ -x "$suite/run.sh" ] || { echo "skipped: Apache Kafka's tests are not in $suite; KAFKA_SUITE names another folder"; exit 0; }
export MOLDAU=${MOLDAU:-$here/../../src/Moldau/bin/Release/net10.0/moldau}
export LC_ALL=C KIT_WITHOUT_PLUGINS=1 BROKER_CMD=${BROKER_CMD:-$here/broker.sh}
# KIT_CLASS_SECONDS limits the time. The limits of the tests themselves are too short for a busy machine.
export JDK_JAVA_OPTIONS="${JDK_JAVA_OPTIONS:-} -Djunit.jupiter.execution.timeout.mode=disabled"
[ -x "$MOLDAU" ] || { echo "$MOLDAU is missing. Build it first: dotnet build src/Moldau -c Release" >&2; exit 2; }
for needed in java python3; do command -v $needed > /dev/null || { echo "$needed is missing" >&2; exit 2; }; done

adds=; [ "${1:-}" = -a ] && { adds=1; shift; }
wanted=${1:-.}
# Some of Kafka's tests connect to addresses of other networks. In a network of their own they reach this machine's loopback only.
alone=(unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh)
if ! "${alone[@]}" true 2> /dev/null; then
  [ -z "$adds" ] || { echo "-a needs a network namespace (unshare, ip), because tests outside of the list may connect to other machines" >&2; exit 2; }
  alone=()
fi
out=$(mktemp -d "${TMPDIR:-/tmp}/kafka-suite.XXXXXX")
if [ -n "$adds" ]; then
  specs=("${@:-.}")
else
  # Each class runs once, with only its listed methods.
  mapfile -t specs < <(grep -E "$wanted" "$list" | sed -E 's/\[.*//; s/\$[^#]*#/#/' | sort -u |
    awk -F'#' '{ all[$1] = all[$1] (all[$1] ? "|" : "") $2 } END { for (class in all) print class "#(" all[class] ")" }' | sort)
  [ ${#specs[@]} -gt 0 ] || { echo "no test in the list matches $wanted" >&2; rm -r "$out"; exit 2; }
fi
"${alone[@]}" "$suite/run.sh" -o "$out" "${specs[@]}" | grep --line-buffered -E '^[0-9:]+ +[0-9]+ pass'

awk -F'\t' '$2 == "PASS" { print $1 }' "$out/results.tsv" | sort -u > "$out/passed"
if [ -n "$adds" ]; then cut -f1 "$out/results.tsv" | sort -u | comm -12 - "$list"; else grep -E "$wanted" "$list"; fi | comm -23 - "$out/passed" > "$out/lost"
# The reason is empty for a test that did not run, because its class was out of time.
awk -F'\t' -v adds="$adds" '
  FILENAME == ARGV[1] { if ($2 != "PASS" && $2 != "SKIP") why[$1] = substr($5, 1, 300); next }
  { print "did not pass: " $1 ": " why[$1]; delete why[$1] }
  END { if (adds) for (id in why) print "not in the list: " id ": " why[id] }' "$out/results.tsv" "$out/lost"
[ -z "$adds" ] || sort -u -o "$list" "$list" "$out/passed"
lost=$(wc -l < "$out/lost")
echo "$(wc -l < "$out/passed") passed, $lost of the list did not; the list has $(wc -l < "$list") tests"
if [ "$lost" -gt 0 ] || grep -qE $'\t(FAIL|TIMEOUT)\t' "$out/results.tsv"; then echo "results and logs: $out"; else rm -r "$out"; fi
[ "$lost" -eq 0 ]
