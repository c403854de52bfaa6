#!/usr/bin/env bash
# Summarizes a run of test.sh. The last line is `N passed, N failed`, and the exit code is 0 if nothing failed.
#
#   tests/support/report.sh FOLDER     the folder has NAME.log for each test program, NAME.failed if that failed, and crash reports
set -u
cd "$1" || exit
cat ./*.log >all

# Prints the stack of the thread that crashed, and the frames of tests on other threads. A report has one value on each line.
for report in ./*.crashreport.json; do
  [ -f "$report" ] || continue
  echo "$(basename "$report" .crashreport.json) crashed:"
  awk -F'"' '
    $2 == "crashed" { crashed = $4 == "true"; print crashed ? "  the thread that crashed" : "  another thread" }
    $2 == "native_image_offset" { at = $4; name = "" }
    $2 == "unmanaged_name" { name = $4 }
    $2 == "native_module" && crashed { print "    " $4 "+" at, name }
    $2 == "method_name" && (crashed || $4 ~ /Moldau|Confluent/) { print "    " $4 }' "$report" \
    | awk '/^  another/ { thread = $0; next } /^    / && thread { print thread; thread = "" } { print }'
done

# Prints the tests with an outcome, each with its time in seconds.
tests() {
  sed -nE "s/^($1) (.*) \(([^()]*)\)$/\3|\2/p" all | sort -u | awk -F'|' '{
    ms = 0
    n = split($1, part, " ")
    for (i = 1; i <= n; i++) ms += part[i] * (part[i] ~ /ms$/ ? 1 : part[i] ~ /m$/ ? 60000 : part[i] ~ /h$/ ? 3600000 : 1000)
    printf "%7.1f s  %s\n", ms / 1000, $2
  }'
}

if [[ ${MOLDAU_LIST_SKIPPED:-0} = 1 ]] && grep -q '^skipped ' all; then
  echo "skipped, by class:"
  awk 'class { $1 = $1; print class ": " $0; class = "" } /^skipped / { class = $2; sub(/\(.*/, "", class); sub(/\.[^.]*$/, "", class) }' all | sort | uniq -c
fi

# Names and times once more at the end, where a truncated log still has them.
echo "the slowest tests:"
tests 'passed|failed' | LC_ALL=C sort -rn | awk -v most="${MOLDAU_SLOWEST:-10}" 'NR <= most'
if grep -q '^failed ' all; then
  echo "why tests failed, in short:"
  awk '/^[^ ]/ { left = /^failed / ? 12 : 0 } left-- > 0 { print "  " substr($0, 1, 400) }' all
  echo "failed:"
  tests failed
fi

count() { awk -v name="  $1:" 'index($0, name) == 1 { sum += $2 } END { print sum + 0 }' all; }
passed=$(count succeeded) failed=$(count failed) skipped=$(count skipped)

# A test program that crashes or hangs has no failed test in its summary. It still fails the run.
for mark in ./*.failed; do
  [ -f "$mark" ] || continue
  name=$(basename "$mark" .failed)
  if [ -f "$name.hung" ]; then
    echo "$name was killed because it hung:"
    grep -F '[Long Running Test]' "$name.log" || { echo "  outside of a test, after:"; tail -5 "$name.log" | cut -c1-400; }
  elif grep -q '^  failed: [1-9]' "$name.log"; then
    continue
  else
    echo "$name ended with an error:"
    tail -20 "$name.log" | cut -c1-400
  fi
  failed=$((failed + 1))
done
[[ $passed = 0 && $failed = 0 ]] && failed=1

if [[ -n ${MOLDAU_REQUIRE_CLIENTS:-} && $skipped != 0 ]]; then
  # The reason is on the line below the name of a skipped test.
  unexpected=$(awk '
    name && !/needs (\.\.\/shared|KAFKA_HOME|SPARK_HOME|PEERS_ENV)|not on this machine/ { print name ":" $0 }
    { name = /^skipped / ? $0 : "" }' all)
  if [ -n "$unexpected" ]; then
    printf 'tests that must not be skipped:\n%s\n' "$unexpected"
    failed=$((failed + $(wc -l <<<"$unexpected")))
  fi
fi

if [ "$skipped" = 0 ]; then echo "$passed passed, $failed failed"; else echo "$passed passed, $failed failed, $skipped skipped"; fi
[ "$failed" = 0 ]
