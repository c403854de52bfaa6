#!/usr/bin/env bash
# Checks that the benchmarks run: each microbenchmark, and some of the published program (MOLDAU_EXE, or a new one); with --long most of them.
# No figure of it means anything.
# With --long, the node and a program with the client and a stream application are also published with Native AOT, and run.
set -eu
cd "$(dirname "$0")/.."
log=$(mktemp)
published=$(mktemp -d)
trap 'wait; rm -rf "$log" "$published"' EXIT
# .ci/run has built everything.
[ -n "${MOLDAU_EXE:-}" ] || dotnet build Moldau.slnx -c Release -v q --nologo -clp:NoSummary >&2
node=${MOLDAU_EXE:-}
if [ -z "$node" ]; then
  dotnet publish src/Moldau -c Release -o "$published" -v q --nologo >&2
  node=$published/moldau
fi

MOLDAU_SMOKE=1 dotnet run -c Release --no-build --project bench/Moldau.Benchmarks -- --filter '*' --job dry --inProcess >"$log" 2>&1 || { tail -50 "$log" >&2; exit 1; }
if grep -A20 'Benchmarks with issues' "$log" >&2; then exit 1; fi
ran=$(grep -c '^// Benchmark: ' "$log" || true)
[ "$ran" -gt 0 ] || { echo "no benchmark ran" >&2; exit 1; }
echo "$ran benchmarks ran once"
dotnet run -c Release --no-build --project bench/Load -- startup --quick --node "$node"
dotnet run -c Release --no-build --project bench/Load -- compare --quick --busy-ok --driver wire --cells produce-small,consume-big --node "$node"
[ "${1:-}" = --long ] || exit 0

# Native programs are the same source under other rules. They are linked by the C compiler of the distribution.
has_linker() { command -v clang >/dev/null 2>&1 || command -v gcc >/dev/null 2>&1; }
if ! has_linker && command -v apt-get >/dev/null 2>&1 && [ "$(id -u)" = 0 ]; then
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends gcc libc6-dev zlib1g-dev >&2
fi
has_linker || { echo "native programs need clang or gcc" >&2; exit 1; }
# The libraries are built, and the analyzers have seen everything.
export RunAnalyzersDuringBuild=false
nice dotnet publish examples/Native -c Release -o "$published/client" -p:PublishAot=true -p:NativeDebugSymbols=false -p:BuildProjectReferences=false -v q --nologo >&2 &
compiler=$!

dotnet run -c Release --no-build --project bench/Load -- compare --quick --busy-ok --driver wire --cells end-to-end-1k,t1-latency,tls,console --node "$node"
dotnet run -c Release --no-build --project bench/Load -- compare --quick --busy-ok --cells rebalance,first-records-4ms --node "$node"
dotnet run -c Release --no-build --project bench/Load -- produce-cost src/Moldau/bin/Release/net11.0/moldau
dotnet run -c Release --no-build --project bench/Load -- tier --quick --node "$node"
dotnet run -c Release --no-build --project bench/Load -- tables --quick --node "$node"
dotnet run -c Release --no-build --project bench/Load -- sinks --quick --node "$node"
MOLDAU_EXE=$node dotnet run -c Release --no-build --project bench/Streams -- --scale 0.005 --queries q3,state

wait $compiler
dotnet run -c Release --no-build --project bench/Load -- client "$published/client/Native" "$node"
dotnet publish src/Moldau -c Release -o "$published/native" -p:PublishAot=true -v q --nologo >&2
dotnet run -c Release --no-build --project bench/Load -- startup --quick --node "$published/native/moldau"
echo "the native program starts and takes a record"
