#!/usr/bin/env bash
# Builds and runs the tests. Ends with `N passed, N failed` for the whole run. CONTRIBUTING.md has the details.
#
#   ./test.sh                  some tests of every project (tests/support/quick.txt); needs only the .NET SDK
#   ./test.sh --full           all tests but the category "long", on the published program; installs the third-party programs that they use
#   ./test.sh --long           everything, in parts of at most 30 minutes: "full", and those of tests/support/long.txt
#   ./test.sh --long PART...   only these parts; --parts prints their names
#   ./test.sh --no-install     with --full or --long: uses only what is installed
#
#   MOLDAU_REQUIRE_CLIENTS=1   a skipped test fails, unless it needs a peer such as Apache Kafka, or what this machine does not allow
#   MOLDAU_HANG_SECONDS=N      kills a test program in which no test has finished for this long
set -u
cd "$(dirname "$0")" || exit

say() { printf '%s\n' "$*" >&2; }

all_parts() { echo full; awk '/^[a-z]/ && !seen[$1]++ { print $1 }' tests/support/long.txt; }

install=1 full=0 long=0 parts=''
for argument in "$@"; do
  case $argument in
    --no-install) install=0 ;;
    --full) full=1 ;;
    --long) full=1 long=1 ;;
    --parts) all_parts; exit ;;
    *)
      if [ $long = 0 ] || ! all_parts | grep -qxF -e "$argument"; then
        say "unknown argument '$argument'; usage: ./test.sh [--full | --long [PART...] | --parts] [--no-install]"
        exit 2
      fi
      parts+=" $argument" ;;
  esac
done
if [ $long = 1 ]; then parts=${parts:-$(all_parts)}; elif [ $full = 1 ]; then parts=full; else parts=quick; fi
seeds=${MOLDAU_SEEDS:-} part_seconds=1800
hang_seconds=${MOLDAU_HANG_SECONDS:-$((long ? part_seconds : full ? 900 : 120))}
cores=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)

# What the quick run leaves out: everything that is neither in src nor a test of it without third-party programs.
only_full='^(bench/|examples/|tests/[a-z]+/Moldau\.(Compat|Load\.Tests))'

logs=$(mktemp -d)
watchdog='' publisher=''
trap '[ -z "$watchdog" ] || kill "$watchdog"; [ ! -e "$logs/publishing" ] || kill_tree "$publisher"; rm -rf "$logs"' EXIT
trap 'exit 130' INT
# A program that ends by a signal leaves the stacks of its threads here.
export DOTNET_DbgEnableMiniDump=1 DOTNET_EnableCrashReportOnly=1 DOTNET_DbgMiniDumpName="$logs/%e.%p"
# Tests run thousands of commands, and no debugger attaches to one.
export DOTNET_EnableDiagnostics_Debugger=0 DOTNET_EnableDiagnostics_IPC=0

# The tools end before profiles, a small heap and the optimization of rarely called methods pay off: this saves a quarter of the compiler's
# time. The compiler server is used also where the environment turns it off: without it, each project starts the compiler and the analyzers
# again, which takes longer than most compile.
sdk() {
  DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=200 DOTNET_gcConcurrent=0 DOTNET_GCDynamicAdaptationMode=0 DOTNET_GCgen0size=0x10000000 \
    dotnet "$@" -c Release -v q --nologo -p:UseSharedCompilation=true
}

build_quick() {
  mkdir -p artifacts
  grep -vE "Project Path=\"${only_full#^}" Moldau.slnx | sed 's|Path="|&../|' >artifacts/Quick.slnx
  sdk build artifacts/Quick.slnx -clp:NoSummary
}

# Tests start the program as it is published: it starts faster, and what the linker removes is missing there, too. The linker uses only one
# core, so the tests that only compute begin meanwhile.
publish() {
  sdk publish src/Moldau -o artifacts/published >&2 || touch "$logs/unpublished"
  echo "published after $SECONDS s"
  rm "$logs/publishing"
}

prepare_tools() {
  if [[ $install = 1 && $long = 1 ]]; then tests/support/install-tools.sh --long; elif [ $install = 1 ]; then tests/support/install-tools.sh; fi
  tests/support/java-archives.sh
}

# Adds the filters for the quick tests of a project to `options`.
select_quick() {
  local name included=() excluded=()
  while read -r name; do
    case $name in
      -*) excluded+=("*.${name#-}*") ;;
      *) included+=("*.$name*") ;;
    esac
  done < <(awk -v project="$1" '$1 == project { for (i = 2; i <= NF; i++) print $i }' tests/support/quick.txt)
  [ ${#included[@]} = 0 ] || options+=(--filter-method "${included[@]}")
  [ ${#excluded[@]} = 0 ] || options+=(--filter-not-method "${excluded[@]}")
  options+=(--filter-not-trait category=long category=full)
}

# Prints what tests/support/long.txt names for a part and a project, with "*" for the whole project. For "rest", what the other parts take away.
listed() {
  awk -v part="$1" -v project="$2" '/^[a-z]/ && $2 == project && (part == "rest" ? $1 !~ /seeds$/ : $1 == part) {
    if (NF == 2) print "*"
    for (i = 3; i <= NF; i++) print "*." $i "*"
  }' tests/support/long.txt
}

# Adds the filters for the tests of a project in the current long part to `options`.
select_long() {
  local name names=() filter=--filter-method
  while read -r name; do [ "$name" = '*' ] || names+=("$name"); done < <(listed "$part" "$1")
  # Exit code 8 says that no test was selected.
  [ "$part" != rest ] || { filter=--filter-not-method; options+=(--ignore-exit-code 8); }
  [ ${#names[@]} = 0 ] || options+=("$filter" "${names[@]}")
  if [[ $part = *seeds ]]; then options+=(--filter-not-trait category=long); else options+=(--filter-trait category=long); fi
}

is_in_part() {
  case $part in
    quick) ! [[ $1 =~ $only_full ]] ;;
    full) true ;;
    rest) grep -rqF --include='*.cs' '"category", "long"' "$1" && ! listed rest "${1##*/}" | grep -qxF '*' ;;
    *) [ -n "$(listed "$part" "${1##*/}")" ] ;;
  esac
}

# Without the history of the repository the variables stay unset, and the tests that need them are skipped.
build_release() {
  local previous=869ae27a folder
  [ -n "${MOLDAU_EARLIER:-}" ] || ! folder=$(tests/support/earlier-release.sh $previous src/Moldau) || export MOLDAU_EARLIER=$folder/moldau
  [ -n "${MOLDAU_EARLIER_SALES:-}" ] || ! folder=$(tests/support/earlier-release.sh $previous examples/Sales) || export MOLDAU_EARLIER_SALES=$folder/Sales
}

# Tells whether a job runs in the culture tr-TR: libraries do, because they run in the culture of an application. The program does not.
has_culture() {
  case ${1#tests/*/Moldau.} in
    examples/* | Api.* | Cli.* | Compat* | Fuzz* | House.* | Load.* | Operations.* | Simulation.* | Web.*) false ;;
    *) [ "$has_icu" = 1 ] ;;
  esac
}

# Runs a job, unless another worker has taken it. A job is the folder of a project, a colon, and the current part.
run_job() {
  local job=$1 priority=$2 project=${1%:*} began=$SECONDS
  local name=${project##*/} file=$logs/${project##*/}-$part
  mkdir "$file.taken" 2>/dev/null || return 0

  local environment=(env) options=(--output Detailed --progress off --no-ansi)
  if has_culture "$job"; then environment+=(MOLDAU_CULTURE=tr-TR DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0); fi
  if [[ $project = tests/* ]]; then
    options+=(--long-running "$hang_seconds" --xunit-diagnostics on)
    case $part in
      quick)
        # These runs last seconds, so only methods with thousands of calls are worth optimizing.
        environment+=(DOTNET_TC_CallCountThreshold=2000)
        select_quick "$name" ;;
      full) options+=(--filter-not-trait category=long) ;;
      *) select_long "$name" ;;
    esac
  fi
  # These mostly wait for timeouts.
  case ${name#Moldau.} in Cli.Tests | Client.Tests | Operations.Tests | Web.Console.Tests) options+=(--max-threads 1.5x) ;; esac

  # In the foreground, so that Ctrl+C ends it. The shell only records the process id for the watchdog.
  local TIMEFORMAT='%U %S'
  # shellcheck disable=SC2016
  { time sh -c 'echo $$ >"$0" && exec "$@"' "$file.pid" "${environment[@]}" nice -n "$priority" "$project/bin/Release/net11.0/$name" \
    "${options[@]}" >"$file.log" 2>&1 </dev/null; } 2>"$file.time" || touch "$file.failed"
  rm -f "$file.pid"

  # The log has every test. The reader sees those that failed, one line for each reason to skip tests, and one for the project.
  awk -v job="${job##*/}" -v seconds=$((SECONDS - began)) -v cpu="$(tail -1 "$file.time" | awk '{ printf "%.0f", $1 + $2 }')" '
    is_reason { sub(/^ +/, ""); sub(/^needs \.\.\/shared.*/, "needs ../shared"); skipped[$0]++ }
    { is_reason = /^skipped / }
    /^[^ ]/ { shown = /^failed / }
    shown { print }
    /^  (succeeded|failed): / { count[$1] = $2 }
    END {
      printf "%-46s %5d passed, %d failed in %d s (%d s of CPU)\n", job, count["succeeded:"], count["failed:"], seconds, cpu
      for (reason in skipped) printf "  %d skipped: %s\n", skipped[reason], reason
    }' "$file.log"
}

# Tests that only compute get the processors while the others wait for nodes and timeouts.
run_computing() { for job in ${computing[@]+"${computing[@]}"}; do run_job "$job" $((full ? 15 : 0)); done; }
run_waiting() { ! is_published || for job in ${waiting[@]+"${waiting[@]}"}; do run_job "$job" 0; done; }

is_published() {
  while [ -e "$logs/publishing" ]; do sleep 1; done
  [ ! -e "$logs/unpublished" ]
}

# Runs the scripts of the current part, and leaves a log for each as a test program does.
run_scripts() {
  local command file
  while read -ra command; do
    file=$logs/${command[0]##*/}-$part
    if is_published && "${command[@]}" >"$file.log" 2>&1 </dev/null; then echo "  succeeded: 1" >>"$file.log"; else touch "$file.failed"; fi
  done < <(awk -v part="$part" '$1 == part && $2 ~ /\.sh$/ { $1 = ""; print }' tests/support/long.txt)
}

# A worker runs its own kind of jobs, and then helps with the other.
work() {
  trap 'exit 130' INT
  "$1"
  "$2"
}

# Runs pairs of workers. As one pipeline, all end with Ctrl+C.
run_workers() {
  [ "$1" -gt 0 ] || return 0
  work run_computing run_waiting >&3 | work run_waiting run_computing >&3 | run_workers $(($1 - 1))
}

kill_tree() {
  local child children
  children=$(pgrep -P "$1")
  kill -KILL "$1"
  for child in $children; do kill_tree "$child"; done
}

# xUnit logs the name of a test that hangs. A hang outside of a test shows as a log that stops growing.
watch_for_hangs() {
  local mark file
  while sleep 5; do
    for mark in "$logs"/*.pid; do
      file=${mark%.pid}
      if grep -qF '[Long Running Test]' "$file.log" || [ -n "$(find "$file.log" -mmin +$((hang_seconds / 60 + 1)))" ]; then
        touch "$file.hung"
        kill_tree "$(cat "$mark")"
      fi
    done
  done
}

if [ $full = 1 ]; then
  prepare_tools &
  sdk build Moldau.slnx -clp:NoSummary >&2
else
  build_quick >&2
fi
built=$?
wait
[ $built = 0 ] || { say "the build failed"; echo "0 passed, 1 failed"; exit 1; }
echo "built in $SECONDS s"
if [[ $full = 1 && -z ${MOLDAU_EXE:-} ]]; then
  export MOLDAU_EXE=$PWD/artifacts/published/moldau
  touch "$logs/publishing"
  publish &
  publisher=$!
fi

# The programs of the tests find the runtime also where it is not installed in the usual place.
DOTNET_ROOT=${DOTNET_ROOT:-$(dotnet --list-runtimes | sed -n 's|^Microsoft.NETCore.App .* \[\(.*\).shared.Microsoft.NETCore.App\]$|\1|p' | tail -1)}
export DOTNET_ROOT

# Without ICU, .NET does not start with this setting.
has_icu=1
if ! (DOTNET_DbgEnableMiniDump=0 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0 dotnet --version; exit) >/dev/null 2>&1; then
  has_icu=0
  echo "skipped the culture tr-TR: ICU is not installed, so the libraries are tested with the invariant culture"
fi

plan_jobs() {
  computing=() waiting=()
  for file in tests/*/Moldau.*/*.csproj examples/Shop.*/*.csproj examples/{Bookshop,Sales}.Tests/*.csproj; do
    project=${file%/*} job=${file%/*}:$part
    is_in_part "$project" || continue
    case ${project#tests/*/Moldau.} in
      *Fixtures | Processes) ;; # libraries
      Cli.Tests | Client.Tests | Compat | Testing.Tests) waiting=("$job" ${waiting[@]+"${waiting[@]}"}) ;; # the longest come first
      Simulation.Tests | Storage.Tests) computing=("$job" ${computing[@]+"${computing[@]}"}) ;;
      Api.* | Coordinators.* | House.* | Load.* | Metadata.* | Mirroring.* | Protocol.* | Raft.* | Registry.* | Replication.* | Schemas.* | Security.* | Streams.Tests | Tables.* | Tiering.*)
        computing+=("$job") ;;
      *) waiting+=("$job") ;;
    esac
  done
}

watch_for_hangs >/dev/null 2>&1 &
watchdog=$!
[[ $parts != *upgrades* ]] || build_release
for part in $parts; do
  part_began=$SECONDS
  if [[ $part = *seeds ]]; then export MOLDAU_SEEDS=${seeds:-100}; else export MOLDAU_SEEDS=${seeds:-10}; fi
  plan_jobs
  # Each test program also has a thread for each core.
  run_workers $(((cores > 16 ? 16 : cores + 3) / 4)) 3>&1
  run_scripts
  [ $long = 0 ] || echo "the part $part took $((SECONDS - part_began)) s of at most $part_seconds"
done
[ ! -e "$logs/unpublished" ] || { say "the program could not be published"; echo "0 passed, 1 failed"; exit 1; }

[ $full = 1 ] || echo "./test.sh --full runs the other tests, with third-party clients"
[ $long = 1 ] || echo "./test.sh --long runs all tests"
MOLDAU_LIST_SKIPPED=$long tests/support/report.sh "$logs"
