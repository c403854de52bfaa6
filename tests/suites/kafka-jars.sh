#!/usr/bin/env bash
# Puts published jars of Apache Kafka into artifacts/jars, and prints their class path. tests/suites/kafka-jars.tsv lists the sets.
#
#   tests/suites/kafka-jars.sh SET...
#
#   KAFKA_JARS=FOLDER      takes the jars from this folder and its subfolders, and downloads nothing; default: the shared folder, if it exists
#   MAVEN_REPOSITORY=URL   downloads from this repository instead of Maven Central
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
list=$root/tests/suites/kafka-jars.tsv
cache=$root/artifacts/jars
repository=${MAVEN_REPOSITORY:-https://repo.maven.apache.org/maven2}
shared=${MOLDAU_SHARED:-$root/../shared}
folder=${KAFKA_JARS:-}
[[ -n $folder || -n ${MAVEN_REPOSITORY:-} || ! -d $shared/peers/kafka ]] || folder=$shared

say() { printf 'jars: %s\n' "$*" >&2; }
fail() { say "$@"; exit 1; }
checksum_of() { sha256sum <"$1" | cut -d' ' -f1; }

# A jar with another checksum is the owner's choice, such as one without the native code of other platforms, so it is only reported.
link_from_folder() {
  local name=$1 coordinates=$2 checksum=$3 candidate found=''
  while IFS= read -r candidate; do
    [ "${candidate##*/}" = "$name" ] || continue
    found=$candidate
    [ "$(checksum_of "$found")" != "$checksum" ] || { ln -sf "$found" "$cache/$name"; return; }
  done < <(grep -F "/$name" <<<"$available")
  [ -n "$found" ] || fail "$folder has no $name. Add $coordinates to it, or unset KAFKA_JARS to download the jars"
  say "$found differs from the published jar, and is used as it is"
  ln -sf "$found" "$cache/$name"
}

# A jar gets its name only after the check, so an interrupted or damaged download is never used.
download() {
  local name=$1 url=$2 checksum=$3 actual
  say "downloading $name"
  curl --fail --silent --show-error --location --retry 3 --connect-timeout 20 --max-time 600 --output "$partial" "$url" \
    || fail "could not download $url. Set MAVEN_REPOSITORY to a mirror, or KAFKA_JARS to a folder with the jars"
  actual=$(checksum_of "$partial")
  [ "$actual" = "$checksum" ] || fail "$url has the SHA-256 $actual, but tests/suites/kafka-jars.tsv expects $checksum"
  mv "$partial" "$cache/$name"
}

jars_of() { awk -F'\t' -v set="$1" '!/^#/ && index("," $1 ",", "," set ",") { print $2, $3 }' "$list"; }

[ $# -gt 0 ] || fail "usage: tests/suites/kafka-jars.sh SET..."
for set in "$@"; do
  [ -n "$(jars_of "$set")" ] || fail "tests/suites/kafka-jars.tsv has no set '$set'"
done
if [ -n "$folder" ]; then
  [ -d "$folder" ] || fail "KAFKA_JARS: $folder is not a folder"
  available=$(find -L "$(realpath "$folder")" -type f -name '*.jar')
fi
mkdir -p "$cache"
partial=$cache/download.$$
trap 'rm -f "$partial"' EXIT

class_path=''
while read -r coordinates checksum; do
  IFS=: read -r group artifact version classifier <<<"$coordinates"
  name=$artifact-$version${classifier:+-$classifier}.jar
  class_path+=${class_path:+:}$cache/$name
  if [ -e "$cache/$name" ]; then
    continue
  elif [ -n "$folder" ]; then
    link_from_folder "$name" "$coordinates" "$checksum"
  else
    download "$name" "${repository%/}/${group//.//}/$artifact/$version/$name" "$checksum"
  fi
done < <(for set in "$@"; do jars_of "$set"; done)
echo "$class_path"
