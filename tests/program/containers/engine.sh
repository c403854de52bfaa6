#!/bin/bash
# Runs Podman for the tests of the images: in a network namespace of its own, with its storage in the temporary folder, and without
# pulling an image. As root, on Debian. No other Podman of root may run containers meanwhile, because all share one DNS server.
#
#   engine.sh missing               prints what this machine lacks
#   engine.sh up                    starts Podman's API
#   engine.sh build [PUBLISHED]     builds both images, from the sources or from a folder with the published program
#   engine.sh in COMMAND...         runs a command on the containers' host
#   engine.sh run ARGUMENT...       podman run
#   engine.sh compose FILE ARG...   Docker Compose
#   engine.sh clear                 removes all containers, volumes and networks
#   engine.sh down                  also ends the engine. The images stay
set -eu
root=$(cd "$(dirname "$0")/../../.." && pwd)
name=moldau-engine-$(cksum <<< "$root" | cut -d' ' -f1)
# Not in the clone: the paths of sockets must be short.
home=/tmp/$name
state=$home/state
PATH=$root/artifacts/compose/bin:$root/artifacts/docker-registry/usr/bin:$PATH
export CONTAINERS_CONF=$state/containers.conf CONTAINERS_STORAGE_CONF=$state/storage.conf DOCKER_CONFIG=$state/docker
export DOCKER_HOST=unix://$state/api.sock ENGINE_CGROUP=$name
export DOTNET_CONTAINER_INSECURE_REGISTRIES=localhost:5000 DOTNET_CLI_TELEMETRY_OPTOUT=1

inside() { nsenter "--net=/run/netns/$name" "$@"; }
serve() { nsenter "--net=/run/netns/$name" timeout 2h "${@:2}" > "$state/$1.log" 2>&1 < /dev/null & echo $! > "$state/$1.pid"; }
await() { for _ in $(seq 300); do "$@" > /dev/null 2>&1 && return; sleep 0.2; done; "$@"; }

missing() {
  [ "$(id -u)" = 0 ] && unshare --net --mount true 2> /dev/null || echo "root with namespaces"
  for program in podman runc iptables ip curl kcat debootstrap docker-compose docker-registry; do
    command -v $program > /dev/null || echo $program
  done
}

# runc, because crun refuses a machine with controllers in both versions of cgroups.
configure() {
  mkdir -p "$DOCKER_CONFIG"
  [ -O "$home" ] || { echo "$home belongs to another user" >&2; exit 1; }
  echo '{}' > "$DOCKER_CONFIG/config.json"
  printf '[storage]\ndriver="overlay"\ngraphroot="%s/root"\nrunroot="%s/run"\n' "$home" "$state" > "$CONTAINERS_STORAGE_CONF"
  printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s/registry}}\nhttp: {addr: "127.0.0.1:5000"}\n' "$home" > "$state/registry.yml"
  cat > "$CONTAINERS_CONF" << END
[containers]
cgroups="no-conmon"
log_driver="k8s-file"
http_proxy=false
env=["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin","AWS_EC2_METADATA_DISABLED=true"]
default_ulimits=["nofile=$(ulimit -Hn):$(ulimit -Hn)","nproc=4096:4096"]
[network]
network_backend="netavark"
network_config_dir="$state/networks"
[engine]
runtime="runc"
cgroup_manager="cgroupfs"
events_logger="file"
lock_type="file"
tmp_dir="$state/tmp"
END
}

up() {
  [ ! -e "/run/netns/$name" ] || down
  configure
  ip netns add "$name"
  ip -n "$name" link set lo up
  # The SDK takes a base image only from a registry.
  serve registry docker-registry serve "$state/registry.yml"
  serve api podman system service --time 0 "$DOCKER_HOST"
  await inside curl -sf --noproxy '*' http://127.0.0.1:5000/v2/
  await test -S "$state/api.sock"
  # Podman leaves health checks to timers of systemd.
  serve health sh -c 'while sleep 4; do podman ps -q -f health=starting -f health=unhealthy | xargs -rn1 podman healthcheck run; done'
}

# The libraries and the user of runtime-deps:11.0-resolute-chiseled, from this machine's packages.
import_minimal_base() {
  local base=$state/base file
  mkdir -p "$base"/{etc/ssl/certs,usr/lib/ssl,usr/lib64,var/lib,run,root}
  install -d -m 1777 "$base/tmp"
  install -d -o 1654 -g 1654 "$base/home/app"
  ln -s usr/lib usr/lib64 "$base"
  for file in $(dpkg -L libc6 libgcc-s1 libssl3 libssl3t64 libstdc++6 2> /dev/null | grep -E '^/.*\.so(\.[0-9.]+)?$' | grep -v gconv); do
    mkdir -p "$base${file%/*}" && cp -P "$file" "$base$file"
  done
  printf 'root:x:0:0::/root:/bin/false\napp:x:1654:1654::/home/app:/bin/false\n' > "$base/etc/passwd"
  printf 'root:x:0:\napp:x:1654:\n' > "$base/etc/group"
  tar -C "$base" -c . | inside podman import -q -c USER=1654 -c ENV=DOTNET_RUNNING_IN_CONTAINER=true - localhost:5000/base
}

import_debian() {
  [ -e "$home/debian/var/log/bootstrap.log" ] || unshare --mount debootstrap --variant=minbase bookworm "$home/debian"
  tar -C "$home/debian" --exclude='./var/cache/apt/archives/*.deb' --exclude='./dev/*' -c . | inside podman import -q - localhost/debian
}

build() {
  local published=$state/published
  inside podman image exists localhost:5000/base || import_minimal_base
  inside podman image exists localhost/debian || import_debian
  inside podman push -q --tls-verify=false --format v2s2 localhost:5000/base
  rm -rf "$published"
  if [ $# = 0 ]; then dotnet publish "$root/src/Moldau" -c Release -o "$published" -v quiet; else cp -R "$1" "$published"; fi
  # Outside the namespace, because the build installs Debian's packages.
  ENGINE=podman PUBLISHED=$published "$root/deploy/image/build.sh" --build-arg BASE=localhost/debian --pull=never \
    --network=host "--cgroup-parent=$name" --ulimit "nofile=$(ulimit -Hn)" --ulimit nproc=4096
  inside dotnet msbuild "$root/src/Moldau" -t:PublishContainer -v:quiet -nodeReuse:false -p:Configuration=Release -p:_IsPublishing=true \
    "-p:PublishDir=$published/" -p:ContainerBaseImage=localhost:5000/base:latest -p:LocalRegistry=Podman
  inside podman image prune --force > /dev/null
}

# With a relative parent, the containers' cgroups lie below the caller's, whose limits still apply.
compose() {
  local service
  {
    echo services:
    for service in $(docker-compose -f "$1" config --services); do
      echo "  $service: {cgroup_parent: $name, pull_policy: never, ulimits: {nofile: $(ulimit -Hn), nproc: 4096}}"
    done
  } > "$state/override.yaml"
  inside docker-compose -f "$1" -f "$state/override.yaml" "${@:2}"
}

clear() {
  inside podman rm --all --force --time 0 > /dev/null
  inside podman volume prune --force > /dev/null
  inside podman network prune --force > /dev/null
}

down() {
  local file pid
  clear
  # After an interrupted run, an id may belong to another process.
  for file in "$state"/*.pid; do
    pid=$(cat "$file")
    [ "$(ip netns identify "$pid" 2> /dev/null)" != "$name" ] || kill "$pid"
  done
  sleep 1
  ip netns delete "$name"
  ! mountpoint -q "$home/root/overlay" || umount "$home/root/overlay"
  find /sys/fs/cgroup -depth -type d \( -name "$name" -o -path "*/$name/*" \) -exec rmdir {} +
  rm -rf "$state"
}

case ${1:-} in
  missing | up | build | compose | clear | down) "$@" ;;
  in) inside "${@:2}" ;;
  run) inside podman run --pull=never --cgroups=no-conmon "--cgroup-parent=$name" "${@:2}" ;;
  *) sed -n '2,12s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
