#!/usr/bin/env bash
# Runs the tests, after bringing the foreign programs that some of them use. Ends with `N passed, N failed` for the whole run.
#
#   ./test.sh                        a program that cannot be brought is skipped, with a line that says so
#   ./test.sh --full                 also the projects with large packages (Aspire, examples, microbenchmarks), Streams, Moldau.Compat (foreign clients, Apache
#                                    Kafka's tools, a browser), the category "full", and twice the seeds
#   ./test.sh --long                 all that, the category "long" (also Windows under Wine, arm64 under qemu), and twenty times the seeds
#   MOLDAU_REQUIRE_CLIENTS=1 ./test.sh    a skipped test is a failure, unless it needs ../shared, or what this machine does not allow
#   ./test.sh --no-install           brings nothing, uses what is there
set -u
cd "$(dirname "$0")"

say() { printf '%s\n' "$*" >&2; }

install=1 full=0 long=0
for argument in "$@"; do
  case $argument in
    --no-install) install=0 ;;
    --full) full=1 ;;
    --long) full=1 long=1 ;;
    *) say "unknown argument '$argument'; usage: ./test.sh [--full | --long] [--no-install]"; exit 2 ;;
  esac
done
export MOLDAU_SEEDS=${MOLDAU_SEEDS:-$((long ? 400 : full ? 40 : 20))}

# Projects that only --full restores, builds and runs. Their packages are half of all, or they take long to build.
heavy='examples/|Moldau\.Aspire|Moldau\.Benchmarks|Moldau\.Compat|Moldau\.Crash|Moldau\.Streams'
# Java and Prometheus are large too. A run in which no test may be skipped needs them.
thorough=$full
[ -z "${MOLDAU_REQUIRE_CLIENTS:-}" ] || thorough=1

bring_debian() {
  command -v apt-get >/dev/null 2>&1 && [ "$(id -u)" = 0 ] || { say "clients: no apt-get as root here; using what is installed"; return; }
  local missing=()
  [ $thorough = 0 ] || command -v java >/dev/null 2>&1 || missing+=(openjdk-17-jre-headless)
  [ $long = 0 ] || command -v javac >/dev/null 2>&1 || missing+=(openjdk-17-jdk-headless)
  for program in zsh fish; do command -v $program >/dev/null 2>&1 || missing+=($program); done
  if [ $full = 1 ]; then
    for program in kcat chromium; do command -v $program >/dev/null 2>&1 || missing+=($program); done
    /usr/bin/python3 -I -c 'import kafka' >/dev/null 2>&1 || missing+=(python3-kafka)
    /usr/bin/python3 -I -c 'import confluent_kafka, requests, jsonschema' >/dev/null 2>&1 || missing+=(python3-confluent-kafka python3-requests python3-jsonschema)
  fi
  if [[ $long = 1 && $(uname -m) = x86_64 ]]; then
    for package in wine wine64 qemu-user libc6-arm64-cross libstdc++6-arm64-cross; do dpkg -s $package >/dev/null 2>&1 || missing+=($package); done
  fi
  export DEBIAN_FRONTEND=noninteractive
  if [ ${#missing[@]} -gt 0 ]; then
    say "clients: installing ${missing[*]}"
    { apt-get update -qq && apt-get install -y -qq --no-install-recommends "${missing[@]}"; } >/dev/null 2>&1 \
      || say "clients: apt-get could not install ${missing[*]}"
  fi

  # By itself, so that the others do not depend on it.
  [ $full = 1 ] || return
  [ -x /usr/sbin/krb5kdc ] && [ -x /usr/bin/faketime ] && dpkg -s libsasl2-modules-gssapi-mit python3-gssapi >/dev/null 2>&1 && return
  say "clients: installing krb5-kdc and faketime"
  kerberos() { apt-get install -y -qq --no-install-recommends krb5-kdc krb5-admin-server faketime libsasl2-modules-gssapi-mit python3-gssapi; }
  { kerberos || { apt-get update -qq && kerberos; }; } >/dev/null 2>&1 || say "clients: apt-get could not install krb5-kdc and faketime"
}

# Unpacked and not installed, because the package starts a service.
bring_unpacked() {
  local name=$1 folder=artifacts/$1
  command -v "$name" >/dev/null 2>&1 || [ -x "$folder/usr/bin/$name" ] || [ -x "$folder/usr/sbin/$name" ] || ! command -v apt-get >/dev/null 2>&1 && return
  say "clients: unpacking $name"
  mkdir -p "$folder"
  (cd "$folder" && { apt-get download -qq "$name" || { apt-get update -qq && apt-get download -qq "$name"; }; } && dpkg -x "$name"_*.deb . && rm "$name"_*.deb) >/dev/null 2>&1 \
    || say "clients: apt-get could not download $name"
}

# An S3 server. Debian has none.
bring_minio() {
  command -v minio >/dev/null 2>&1 || [ -x artifacts/minio/bin/minio ] || [ -x "${PEERS_ENV:-$HOME/.cache/moldau-peers}/bin/minio" ] && return
  command -v micromamba >/dev/null 2>&1 || { say "clients: no micromamba here; the tests with MinIO are skipped"; return; }
  say "clients: installing MinIO"
  micromamba create -q -y -p "$PWD/artifacts/minio" -c conda-forge minio-server >/dev/null 2>&1 || say "clients: micromamba could not install minio-server"
}

bring_npm() {
  local folder=tests/Moldau.Compat/clients
  [ -f "$folder/package.json" ] || return
  command -v npm >/dev/null 2>&1 || { say "clients: no npm here; the JavaScript clients are skipped"; return; }
  [ -f "$folder/node_modules/.brought" ] && cmp -s "$folder/package-lock.json" "$folder/node_modules/.brought" && return
  say "clients: installing the JavaScript clients"
  (cd "$folder" && npm ci --no-audit --no-fund --loglevel=error) >&2 \
    && cp "$folder/package-lock.json" "$folder/node_modules/.brought" \
    || say "clients: npm could not install the JavaScript clients"
}

logs=$(mktemp -d)
crashes=$(mktemp -d)
trap 'rm -rf "$logs" "$crashes"' EXIT
# A program that ends by a signal leaves the stacks of its threads here.
export DOTNET_DbgEnableMiniDump=1 DOTNET_EnableCrashReportOnly=1 DOTNET_DbgMiniDumpName="$crashes/%e.%p"

# The stack of the thread that crashed, and what the tests were at meanwhile. A report has one value on each line.
tell_crashes() {
  local report
  for report in "$crashes"/*.crashreport.json; do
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
}

# Runs the programs of test projects one after the other. The log has every test with its time; the reader sees those that did not pass.
run_projects() {
  local priority=$1 project name options; shift
  for project in "$@"; do
    name=${project##*/} options=(--output Detailed --no-progress --no-ansi)
    [[ $long = 1 || $project = examples/* ]] || options+=(--filter-not-trait category=long)
    [ $full = 1 ] || options+=(category=full)
    # These mostly wait for timeouts.
    case $name in Moldau.Cli.Tests | Moldau.Client.Tests) options+=(--max-threads 1.5x) ;; esac
    nice -n "$priority" "$project/bin/Release/net10.0/$name" "${options[@]}" >"$logs/$name.log" 2>&1 </dev/null || touch "$logs/$name.failed"
    awk '/^[^ ]/ { shown = /^(failed|skipped|Test run summary:) / } shown' "$logs/$name.log"
  done
}

{
  if [ $install = 1 ]; then bring_debian; fi
  if [[ $install = 1 && $thorough = 1 ]]; then bring_unpacked prometheus; fi
  if [[ $install = 1 && $full = 1 ]]; then bring_unpacked nginx; bring_minio; bring_npm; fi
  tests/java-archives.sh
} &
bringing=$!
# The tools end before profiles and a small heap pay off: this saves a quarter of the compiler's time.
sdk() { DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0 DOTNET_GCDynamicAdaptationMode=0 DOTNET_GCgen0size=0x4000000 dotnet "$@" -c Release -v q --nologo; }
# Tests start the program as it is published: it starts faster, and what the linker removes is missing there, too.
publish() {
  export MOLDAU_EXE=$PWD/artifacts/published/moldau
  sdk publish src/Moldau -o artifacts/published
}
solution=Moldau.slnx
if [ $full = 0 ]; then
  solution=artifacts/Quick.slnx
  mkdir -p artifacts
  grep -vE "Path=\".*($heavy)" Moldau.slnx | sed 's|Path="|&../|' >$solution
fi
{ { [ -n "${MOLDAU_EXE:-}" ] || publish; } && sdk build $solution -clp:NoSummary; } >&2 \
  || { wait $bringing; say "the build failed"; echo "0 passed, 1 failed"; exit 1; }
wait $bringing

# The programs of the tests find the runtime also where it is not installed in the usual place.
export DOTNET_ROOT=${DOTNET_ROOT:-$(dotnet --list-runtimes | sed -n 's|^Microsoft.NETCore.App .* \[\(.*\).shared.Microsoft.NETCore.App\]$|\1|p' | tail -1)}
computing=() waiting=()
for project in tests/Moldau.* examples/Shop.* examples/Sales.Tests; do
  [[ $full = 0 && $project =~ $heavy ]] && continue
  case ${project#tests/Moldau.} in
    Fixtures | Processes) ;; # libraries
    Compat | Client.Tests | Testing.Tests) waiting=("$project" "${waiting[@]}") ;; # they wait most, and so come first
    Coordinators.* | House.* | Load.* | Metadata.* | Protocol.* | Raft.* | Registry.* | Replication.* | Schemas.* | Security.* | Simulation.* | Storage.* | Streams.Tests | Tables.* | Tiering.*)
      computing+=("$project") ;;
    *) waiting+=("$project") ;;
  esac
done
# Tests that only compute get the processors while the others wait for nodes and timeouts. As a pipeline, both end with Ctrl+C.
exec 3>&1
run_projects 15 "${computing[@]}" >&3 | run_projects 0 "${waiting[@]}"
log=$logs/all
cat "$logs"/*.log >"$log"

tell_crashes

# Names and times once more at the end, where a shortened log still has them.
tests() { sed -nE "s/^($1) (.*) \(([^()]*)\)$/\3|\2/p" "$log" | sort -u; }
seconds() { awk -F'|' '{ ms = 0; n = split($1, part, " "); for (i = 1; i <= n; i++) ms += part[i] * (part[i] ~ /ms$/ ? 1 : part[i] ~ /m$/ ? 60000 : part[i] ~ /h$/ ? 3600000 : 1000); printf "%7.1f s  %s\n", ms / 1000, $2 }'; }
echo "the slowest tests:"
tests 'passed|failed' | seconds | sort -rn | head -${MOLDAU_SLOWEST:-10}
if grep -q '^failed ' "$log"; then
  echo "why tests failed, in short:"
  awk '/^[^ ]/ { left = /^failed / ? 12 : 0 } left-- > 0 { print "  " substr($0, 1, 400) }' "$log"
  echo "failed:"
  tests failed | seconds
fi

count() { awk -v name="  $1:" 'index($0, name) == 1 { sum += $2 } END { print sum + 0 }' "$log"; }
passed=$(count succeeded) failed=$(count failed) skipped=$(count skipped)

# A crash of a test program fails no test by name: it still fails the run.
for mark in "$logs"/*.failed; do
  [ -f "$mark" ] && ! grep -q '^failed ' "${mark%.failed}.log" || continue
  echo "$(basename "$mark" .failed) ended with an error:"
  tail -20 "${mark%.failed}.log" | cut -c1-400
  failed=$((failed + 1))
done
[ "$passed" = 0 ] && [ "$failed" = 0 ] && failed=1

if [ -n "${MOLDAU_REQUIRE_CLIENTS:-}" ] && [ "$skipped" != 0 ]; then
  # The reason of a skipped test stands on the line below its name.
  unexpected=$(grep -A1 '^skipped ' "$log" | grep -v -e '^skipped ' -e '^--' | grep -vc -e 'needs ../shared' -e 'not on this machine')
  if [ "$unexpected" != 0 ]; then
    say "$unexpected tests were skipped that may not be:"
    grep -A1 '^skipped ' "$log" | grep -v '^--' >&2
    failed=$((failed + unexpected))
  fi
fi

[ $full = 1 ] || echo "./test.sh --full also runs the examples, the tests of Streams, those with Aspire and with foreign clients, and others that take long"
[ $long = 1 ] || echo "./test.sh --long runs all tests"
if [ "$skipped" = 0 ]; then echo "$passed passed, $failed failed"; else echo "$passed passed, $failed failed, $skipped skipped"; fi
[ "$failed" = 0 ]
