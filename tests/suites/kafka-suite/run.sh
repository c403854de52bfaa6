#!/usr/bin/env bash
# Runs Apache Kafka's own integration tests against Moldau. The exit code is 1 if a test of passing.txt does not pass.
#
#   run.sh [-j JOBS] [REGEX]                  the listed tests whose id matches; without an expression, all
#   run.sh [-j JOBS] -a CLASS[#METHODS]...    all tests of these classes, or the methods that match; those that pass are added to the list
set -u
here=$(cd "$(dirname "$0")" && pwd)
root=${here%/*/*/*}
# tests/suites/connect-suite has its own list, and adds to the shim.
suite=${KIT_SUITE:-$here}
list=$suite/passing.txt
export LC_ALL=C
export MOLDAU_EXE=${MOLDAU_EXE:-$root/src/Moldau/bin/Release/net11.0/moldau}
export BROKER_CMD=${BROKER_CMD:-$(printf %q "$here/broker.sh")}

refuse() { echo "$*" >&2; exit 2; }
usage() { refuse "$(sed -n '2,5s/^# \{0,1\}//p' "$0")"; }

# Prints CLASS#(METHOD|METHOD...) for each class that has listed tests that match.
listed_classes() {
  grep -E -e "$1" "$list" | sed -E 's/\[.*//; s/\$[^#]*#/#/' | sort -u \
    | awk -F'#' '{ all[$1] = all[$1] (all[$1] ? "|" : "") $2 } END { for (class in all) print class "#(" all[class] ")" }' | sort
}

compile_shim() {
  local sources
  mapfile -t sources < <(find "$here/shim" "$suite/shim" -name '*.java' | sort -u)
  javac -J-XX:TieredStopAtLevel=1 -nowarn -proc:none -cp "$jars" -d "$out/classes" "${sources[@]}" || return
  cp -r "$here/shim/META-INF" "$out/classes"
  # Connect's tests compile these plug-ins, and need their sources as files.
  [ "$suite" = "$here" ] || (cd "$out/classes" && jar --extract --file "$root"/artifacts/jars/connect-runtime-*-test.jar test-plugins)
}

# Each class has its own JVM, so that a test that hangs costs only its class. It runs in a subshell.
run_class() {
  local class=${1%%#*} group status
  local results=$out/$class.tsv log=$out/$class.log
  export KIT_WORK=$out/$class
  mkdir -p "$KIT_WORK/tmp" && cd "$KIT_WORK" && touch "$results" || return
  # The timeouts of the tests themselves are too short for a busy machine.
  KAFKA_LOG=${KAFKA_LOG:-ERROR} timeout -k 15 "${KIT_CLASS_SECONDS:-1200}" "${isolated[@]}" \
    java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djunit.jupiter.execution.timeout.mode=disabled \
    -Djava.io.tmpdir="$KIT_WORK/tmp" -Dlog4j2.configurationFile="$root/tests/suites/log4j2.properties" \
    -cp "$out/classes:$jars" kit.Runner "$results" "$1" >"$log" 2>&1 </dev/null &
  # timeout makes a process group, which also has the nodes that the JVM leaves behind.
  group=$!
  trap 'kill -KILL -- "-$group" 2>/dev/null; exit' TERM
  wait $group
  status=$?
  kill -KILL -- "-$group" 2>/dev/null
  [[ $status -le 1 && -s $results ]] || printf '%s\tFAIL\t0\t\tthe JVM exited with %s, see %s\n' "$class" $status "$log" >>"$results"
  printf '%4d passed %3d failed  %s\n' "$(grep -c $'\tPASS\t' "$results")" "$(grep -cE $'\t(FAIL|TIMEOUT)\t' "$results")" "$class"
  tail -v -n 20 ./*/log >>"$log" 2>/dev/null
  cd "$out" && rm -rf "$KIT_WORK"
}

# A line of the results has the id of a test, PASS, FAIL, SKIP or TIMEOUT, milliseconds, the display name, and a message.
report() {
  local lost
  cat "$out"/*.tsv >"$out/results"
  awk -F'\t' '$2 == "PASS" { print $1 }' "$out/results" | sort -u >"$out/passed"
  if [ $adds = 1 ]; then cut -f1 "$out/results" | grep -xFf - "$list"; else grep -E -e "$wanted" "$list"; fi \
    | sort | comm -23 - "$out/passed" >"$out/lost"
  awk -F'\t' '
    FILENAME == ARGV[1] { if ($2 != "PASS" && $2 != "SKIP") why[$1] = substr($5, 1, 300); next }
    { print "did not pass: " $1 ": " ($1 in why ? why[$1] : "it did not run"); delete why[$1] }
    END { for (id in why) print "not in the list: " id ": " why[id] }' "$out/results" "$out/lost"
  [ $adds = 0 ] || sort -u -o "$list" "$list" "$out/passed"
  lost=$(wc -l <"$out/lost")
  echo "$(wc -l <"$out/passed") passed, $lost of the list did not; the list has $(wc -l <"$list") tests"
  if [ "$lost" -gt 0 ] || grep -qE $'\t(FAIL|TIMEOUT)\t' "$out/results"; then echo "results and logs: $out"; else rm -r "$out"; fi
  [ "$lost" = 0 ]
}

adds=0 parallel=2
while getopts aj: option; do
  case $option in
    a) adds=1 ;;
    j) parallel=$OPTARG ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[[ $parallel =~ ^[1-9][0-9]*$ ]] || usage
if [ $adds = 1 ]; then
  [ $# -gt 0 ] || usage
  classes=("$@")
  [ -z "$(printf '%s\n' "${@%%#*}" | sort | uniq -d)" ] || refuse "name each class once, as in 'CLASS#one|other'"
else
  [ $# -le 1 ] || usage
  wanted=${1:-.}
  mapfile -t classes < <(listed_classes "$wanted")
  [ ${#classes[@]} -gt 0 ] || refuse "no test in $list matches $wanted"
fi
[ -x "$MOLDAU_EXE" ] || refuse "$MOLDAU_EXE is missing. Set MOLDAU_EXE, or run: dotnet build src/Moldau -c Release"
MOLDAU_EXE=$(realpath "$MOLDAU_EXE")
command -v javac >/dev/null || refuse "javac is missing. Install a JDK 17 or later"

# Some of Kafka's tests connect to addresses of other networks. In a network of their own they reach only its loopback.
isolated=(unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh)
if ! "${isolated[@]}" true 2>/dev/null; then
  [ $adds = 0 ] || refuse "-a needs a network namespace (unshare, ip), because tests outside of the list may connect to other machines"
  isolated=()
fi

jars=$("$root/tests/suites/kafka-jars.sh" tests 4.3) || exit 2
out=$(realpath "$(mktemp -d "${TMPDIR:-/tmp}/${suite##*/}.XXXXXX")")
compile_shim || refuse "the shim does not compile"
trap 'jobs -p | xargs -r kill 2>/dev/null; exit 130' INT TERM
for class in "${classes[@]}"; do
  while [ "$(jobs -pr | wc -l)" -ge "$parallel" ]; do wait -n; done
  run_class "$class" &
done
wait
report
