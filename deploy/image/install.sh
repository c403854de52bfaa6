#!/bin/sh
# Installs the programs of health checks and init scripts, and the libraries of .NET, unless the base image has them.
set -eu
missing=
for pair in bash:bash nc:netcat-openbsd ps:procps netstat:net-tools curl:curl wget:wget openssl:openssl; do
  command -v "${pair%:*}" > /dev/null || missing="$missing ${pair#*:}"
done
[ -n "$missing" ] || exit 0
command -v apt-get > /dev/null || { echo "the base image has no apt-get, and lacks:$missing" >&2; exit 1; }
apt-get update -qq
# shellcheck disable=SC2086 # Each package is an argument.
DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates libstdc++6 libgssapi-krb5-2 $missing
apt-get clean
rm -rf /var/lib/apt/lists/*
