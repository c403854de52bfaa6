#!/usr/bin/env bash
# Installs the third-party programs that `./test.sh --full` uses, with --long also those of the long tests. Debian packages are installed
# only as root; everything else goes into the clone. A program that cannot be installed is reported, and its tests are skipped.
#
#   tests/support/install-tools.sh [--long]               everything
#   tests/support/install-tools.sh --debian [--long]      only the Debian packages, for sudo
set -u
cd "$(dirname "$0")/../.." || exit

say() { printf 'tools: %s\n' "$*" >&2; }
has() { command -v "$1" >/dev/null 2>&1; }

long=0 only_debian=0
for argument in "$@"; do
  case $argument in
    --long) long=1 ;;
    --debian) only_debian=1 ;;
    *) say "unknown argument '$argument'; usage: tests/support/install-tools.sh [--debian] [--long]"; exit 2 ;;
  esac
done

apt_install() {
  say "installing $*"
  { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@"; } >/dev/null 2>&1 \
    || say "apt-get could not install $*"
}

# Without the cluster that the package would create and start: the tests start their own.
install_postgres() {
  if has postgres || compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null; then return; fi
  local setting=/etc/postgresql-common/createcluster.d/moldau-tests.conf
  mkdir -p "${setting%/*}" && echo 'create_main_cluster = false' >$setting
  apt_install postgresql
  rm -f $setting
}

install_debian() {
  if ! has apt-get || [ "$(id -u)" != 0 ]; then
    say "no apt-get as root here; using what is installed"
    return
  fi
  local missing=() name
  has javac || missing+=(openjdk-17-jdk-headless)
  for name in libevent-2.1-7 libc-ares2; do dpkg -s $name >/dev/null 2>&1 || missing+=("$name"); done # for PgBouncer
  for name in curl zsh fish kcat chromium shellcheck; do has $name || missing+=("$name"); done
  /usr/bin/python3 -I -c 'import kafka' >/dev/null 2>&1 || missing+=(python3-kafka)
  /usr/bin/python3 -I -c 'import confluent_kafka, requests, jsonschema' >/dev/null 2>&1 \
    || missing+=(python3-confluent-kafka python3-requests python3-jsonschema)
  [ $long = 0 ] || for name in spin gcc libc6-dev; do dpkg -s $name >/dev/null 2>&1 || missing+=("$name"); done
  if [[ $long = 1 && $(uname -m) = x86_64 ]]; then
    for name in wine wine64 qemu-user libc6-arm64-cross libstdc++6-arm64-cross; do dpkg -s $name >/dev/null 2>&1 || missing+=("$name"); done
  fi
  if [ $long = 1 ]; then
    for name in podman runc netavark aardvark-dns iptables nftables iproute2 debootstrap; do dpkg -s $name >/dev/null 2>&1 || missing+=("$name"); done
    for name in rpm zip pkg-config golang-go golang-github-confluentinc-confluent-kafka-go-dev; do
      dpkg -s $name >/dev/null 2>&1 || missing+=("$name")
    done
  fi
  [ ${#missing[@]} = 0 ] || apt_install "${missing[@]}"

  install_postgres

  # Separately, so that a failure does not affect the other packages.
  [[ -x /usr/sbin/krb5kdc && -x /usr/bin/faketime ]] && dpkg -s libsasl2-modules-gssapi-mit python3-gssapi >/dev/null 2>&1 && return
  apt_install krb5-kdc krb5-admin-server faketime libsasl2-modules-gssapi-mit python3-gssapi
}

# Unpacked and not installed, because the package starts a service.
unpack_debian() {
  local name=$1 folder=artifacts/$1
  if has "$name" || [[ -x $folder/usr/bin/$name || -x $folder/usr/sbin/$name ]] || ! has apt-get; then return; fi
  say "unpacking $name"
  mkdir -p "$folder"
  (
    cd "$folder" && { apt-get download -qq "$name" || { apt-get update -qq && apt-get download -qq "$name"; }; } \
      && dpkg -x "$name"_*.deb . && rm "$name"_*.deb
  ) >/dev/null 2>&1 || say "apt-get could not download $name"
}

# An S3 server. Debian has none.
install_minio() {
  if has minio || [[ -x artifacts/minio/bin/minio || -x ${PEERS_ENV:-$HOME/.cache/moldau-peers}/bin/minio ]]; then return; fi
  has micromamba || { say "no micromamba here; the tests with MinIO are skipped"; return; }
  say "installing MinIO"
  micromamba create -q -y -p "$PWD/artifacts/minio" -c conda-forge minio-server >/dev/null 2>&1 || say "micromamba could not install minio-server"
}

# For the Helm chart. The tests turn on a feature gate, which a later Kubernetes will no longer accept.
install_kubernetes() {
  [ ! -x artifacts/kubernetes/bin/helm ] || return
  has micromamba || { say "no micromamba here; the tests of the Helm chart are skipped"; return; }
  say "installing Helm, etcd and Kubernetes"
  micromamba create -q -y -p "$PWD/artifacts/kubernetes" -c conda-forge 'kubernetes-helm=4' 'kubernetes-server=1.34' etcd >/dev/null 2>&1 \
    || say "micromamba could not install kubernetes-helm, kubernetes-server and etcd"
}

# For the tests of the images. Debian 12 has only Compose 1.
install_compose() {
  unpack_debian docker-registry
  [ ! -x artifacts/compose/bin/docker-compose ] || return
  has micromamba || { say "no micromamba here; the tests of the images need docker-compose"; return; }
  say "installing Docker Compose"
  micromamba create -q -y -p "$PWD/artifacts/compose" -c conda-forge docker-compose >/dev/null 2>&1 || say "micromamba could not install docker-compose"
}

# For the tests of the sink for Elasticsearch.
install_opensearch() {
  [ ! -e artifacts/opensearch/bin/opensearch ] || return
  has micromamba || { say "no micromamba here; the tests with OpenSearch are skipped"; return; }
  say "installing OpenSearch"
  micromamba create -q -y -p "$PWD/artifacts/opensearch" -c conda-forge 'opensearch=3' >/dev/null 2>&1 || say "micromamba could not install opensearch"
}

# For the behaviour of PostgreSQL that differs from Debian's version.
install_postgres_18() {
  [ ! -x artifacts/postgres/bin/postgres ] || return
  has micromamba || { say "no micromamba here; the tests with PostgreSQL 18 are skipped"; return; }
  say "installing PostgreSQL 18"
  micromamba create -q -y -p "$PWD/artifacts/postgres" -c conda-forge 'postgresql=18' >/dev/null 2>&1 || say "micromamba could not install postgresql"
}

# For .ci/lint. The version is fixed, because the formatter changes between versions.
install_ruff() {
  [ ! -x artifacts/ruff/bin/ruff ] || return
  has micromamba || { say "no micromamba here; .ci/lint needs ruff"; return; }
  say "installing Ruff"
  micromamba create -q -y -p "$PWD/artifacts/ruff" -c conda-forge 'ruff=0.16' >/dev/null 2>&1 || say "micromamba could not install ruff"
}

install_npm() {
  local folder=tests/suites/Moldau.Compat/clients
  has npm || { say "no npm here; the JavaScript clients are skipped"; return; }
  cmp -s $folder/package-lock.json $folder/node_modules/.brought && return
  say "installing the JavaScript clients"
  (cd $folder && npm ci --no-audit --no-fund --loglevel=error && cp package-lock.json node_modules/.brought) >&2 \
    || say "npm could not install the JavaScript clients"
}

install_debian
[ $only_debian = 0 ] || exit 0
unpack_debian prometheus
unpack_debian nginx
unpack_debian pgbouncer
install_minio
install_kubernetes
install_ruff
[ $long = 0 ] || install_compose
[ $long = 0 ] || install_opensearch
[ $long = 0 ] || install_postgres_18
install_npm
