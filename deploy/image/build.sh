#!/bin/sh
# Builds the drop-in image moldau-kafka and its three variants with Docker or Podman. Arguments are options of `docker build`.
#
#   deploy/image/build.sh [--build-arg BASE=IMAGE] [OPTION...]
#
# ENGINE names the program that builds. RUNTIME is linux-x64 or linux-arm64; the default is the architecture of this machine.
# PUBLISHED names a folder with the published program, which is then not built.
set -eu
case ${1:-} in -h | --help) sed -n '2,7s/^# \{0,1\}//p' "$0"; exit ;; esac
deploy=$(cd "$(dirname "$0")/.." && pwd)
if [ -z "${ENGINE:-}" ]; then
  if docker info > /dev/null 2>&1; then ENGINE=docker; else ENGINE=podman; fi
fi
command -v "$ENGINE" > /dev/null || { echo "$ENGINE is not installed: start Docker, or install Podman" >&2; exit 1; }
case ${RUNTIME:-$(uname -m)} in
  linux-x64 | x86_64) runtime=linux-x64 platform=linux/amd64 ;;
  linux-arm64 | arm64 | aarch64) runtime=linux-arm64 platform=linux/arm64 ;;
  *) echo "set RUNTIME to linux-x64 or linux-arm64" >&2; exit 2 ;;
esac
version=$("$deploy/version.sh")
context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT

cp -R "$deploy/image/." "$context"
if [ -n "${PUBLISHED:-}" ]; then
  cp -R "$PUBLISHED/." "$context/app"
else
  dotnet publish "$deploy/../src/Moldau" -c Release -r $runtime -o "$context/app" -v quiet --nologo
fi
dotnet run --file "$deploy/packages/BillOfMaterials.cs" -- notices "$context/app"
# The minimal image leaves this folder in the published one. It would replace the mode that layout.sh sets.
rm -rf "$context/app/data"
chmod -R u=rwX,go=rX "$context"

# The four share their layers. moldau-kafka is last, so that it keeps a name that the caller gives with -t. Testcontainers for .NET
# chooses its start script by the word "apache" in the name of an image.
for name in moldau-for-bitnami-kafka moldau-for-cp-kafka moldau-for-apache-kafka moldau-kafka; do
  "$ENGINE" build --platform $platform --build-arg "VERSION=$version" -f "$context/Containerfile" --target $name \
    -t "$name:$version" -t "$name:latest" "$@" "$context"
done
