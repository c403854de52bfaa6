#!/usr/bin/env bash
# Tests a copy of tests/suites/kafka-jars.sh, with a list of two jars and a Maven repository on loopback.
set -eu
work=$(mktemp -d)
server=''
trap '[ -z "$server" ] || kill "$server"; rm -rf "$work"' EXIT
mkdir -p "$work/tests/suites" "$work/maven/org/example/a/1.0" "$work/maven/org/example/b/2.0"
cp "$(dirname "$0")/kafka-jars.sh" "$work/tests/suites"
cd "$work"
first=maven/org/example/a/1.0/a-1.0.jar
second=maven/org/example/b/2.0/b-2.0-test.jar
echo first >$first
echo second >$second
printf '%s\t%s\t%.64s\n' one,both org.example:a:1.0 "$(sha256sum $first)" both org.example:b:2.0:test "$(sha256sum $second)" >tests/suites/kafka-jars.tsv

exec 3< <(exec timeout 300 python3 -u -m http.server --bind 127.0.0.1 0 2>/dev/null)
server=$!
read -r _ _ _ _ _ port _ <&3
export MAVEN_REPOSITORY=http://127.0.0.1:$port/maven/ KAFKA_JARS='' no_proxy=127.0.0.1

# expect FACT EXIT_CODE TEXT FILES SET   Runs the script, and checks its output and the files in artifacts/jars.
expect() {
  local output status=0 files
  output=$(tests/suites/kafka-jars.sh "$5" 2>&1) || status=$?
  files=$(find artifacts/jars -mindepth 1 -printf '%f\n' | sort | paste -sd ' ' -)
  [[ $status = "$2" && $output = *"$3"* && $files = "$4" ]] && return
  printf 'kafka-jars.sh failed the test "%s": exit code %s, files "%s", output:\n%s\n' "$1" $status "$files" "$output"
  exit 1
}

both='a-1.0.jar b-2.0-test.jar'
expect "a set gets only its jars" 0 "$work/artifacts/jars/a-1.0.jar" a-1.0.jar one
expect "an unknown set is refused" 1 "has no set 'bot'" a-1.0.jar bot
mv $second intact
expect "a missing jar names its URL" 1 "could not download ${MAVEN_REPOSITORY}org/example/b/2.0/b-2.0-test.jar" a-1.0.jar both
echo damaged >$second
expect "a jar with another checksum is not kept" 1 "has the SHA-256" a-1.0.jar both
cp intact $second
rm $first
expect "a jar is downloaded once" 0 "a-1.0.jar:$work/artifacts/jars/b-2.0-test.jar" "$both" both

rm artifacts/jars/*
export KAFKA_JARS='my jars'
expect "a missing folder is refused" 1 "my jars is not a folder" '' both
mkdir -p "my jars/libs"
echo changed >"my jars/libs/a-1.0.jar"
expect "nothing is downloaded if a folder is named" 1 "my jars has no b-2.0-test.jar" a-1.0.jar both
rm artifacts/jars/*
cp intact "my jars/b-2.0-test.jar"
expect "a changed jar in a folder is reported" 0 "a-1.0.jar differs from the published jar" "$both" both
