#!/usr/bin/env bash
# Runs Kafka Connect's own integration tests against Moldau's worker and broker. It has the arguments of tests/suites/kafka-suite/run.sh.
set -u
here=$(cd "$(dirname "$0")" && pwd)
tests=${here%/*/*}
export KIT_SUITE=$here
# The worker needs transactions, which most tests do not allow on their single broker. The shim expands the variable.
transactions='--set transaction.state.log.replication.factor=1 --set transaction.state.log.min.isr=1'
export BROKER_CMD=${BROKER_CMD:-\"\$MOLDAU_EXE\" start $transactions --config}
export WORKER_CMD=${WORKER_CMD:-$tests/connect/Moldau.Connect.Fixtures/bin/Release/net11.0/Moldau.Connect.Fixtures}
# The tests put the files of their config providers there, and name no allowed paths.
export CONNECT_CONFIG_PROVIDERS_FILE_PARAM_ALLOWED_PATHS=${TMPDIR:-/tmp}
[ -x "$WORKER_CMD" ] || { echo "$WORKER_CMD is missing. Run: dotnet build tests/connect/Moldau.Connect.Fixtures -c Release" >&2; exit 2; }
exec "$tests/suites/kafka-suite/run.sh" "$@"
