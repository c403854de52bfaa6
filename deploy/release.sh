#!/bin/sh
# Makes the files of a release: archives for Linux, macOS and Windows, packages for Debian, Red Hat and NuGet, a bill of materials and checksums.
#
#   deploy/release.sh [VERSION] OUT [PLATFORM...]
#
# The default version is that of Directory.Build.props. A platform is a runtime identifier such as linux-x64; without one, all are made.
# It runs on Debian with the .NET SDK and: apt-get install git zip rpm
set -eu
case ${1:-} in
  [0-9]*.[0-9]*) version=$1; shift ;;
  *) version=$("$(dirname "$0")/version.sh") ;;
esac
[ $# -ge 1 ] && [ "${1#-}" = "$1" ] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
mkdir -p "$1"
out=$(readlink -f "$1")
shift
platforms=${*:-linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64 win-arm64}
for tool in dotnet git zip dpkg-deb rpmbuild; do
  command -v "$tool" > /dev/null || { echo "$tool is not installed" >&2; exit 1; }
done
[ -z "$(ls "$out")" ] || { echo "$out is not empty" >&2; exit 1; }
cd "$(dirname "$0")/.."
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH
# The build has a folder of its own, because it restores for each platform, which would disturb other builds of this clone.
work=$PWD/artifacts/release
mkdir -p "$work"

publish() {
  echo "publishing for $1" >&2
  rm -rf "${work:?}/$1"
  dotnet publish src/Moldau -c Release -r "$1" -o "$work/$1" --artifacts-path "$work/build" \
    -p:Version="$version" -p:ContinuousIntegrationBuild=true -v quiet --nologo
}

archive() {
  name=moldau-$version-$1
  rm -rf "${work:?}/$name"
  cp -R "$work/$1" "$work/$name"
  cp deploy/packages/README.md deploy/server.properties "$work/$name"
  case $1 in linux-*) cp deploy/moldau.service "$work/$name" ;; esac
  chmod -R u=rwX,go=rX "$work/$name"
  find "$work/$name" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
  case $1 in
    win-*) (cd "$work" && find "$name" | LC_ALL=C sort | TZ=UTC zip -q -X -@ "$out/$name.zip") ;;
    *) tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner -I 'gzip -n9' -cf "$out/$name.tar.gz" "$name" ;;
  esac
  rm -r "${work:?}/$name"
}

for platform in $platforms; do publish "$platform"; done
# shellcheck disable=SC2086 # Each platform is an argument.
(cd "$work" && dotnet run ../../deploy/packages/BillOfMaterials.cs -- bill "$version" "$out/moldau-$version.cdx.json" $platforms)
for platform in $platforms; do
  dotnet run --file deploy/packages/BillOfMaterials.cs -- notices "$work/$platform"
  archive "$platform"
  case $platform in
    linux-*) for format in deb rpm; do deploy/packages/linux.sh "$format" "$work/$platform" "$version" "${platform#linux-}" "$out"; done ;;
  esac
done
echo "packing for NuGet" >&2
deploy/packages/nuget.sh "$version" "$out" --artifacts-path "$work/nuget"
(cd "$out" && sha256sum -- * > "$work/sums" && mv "$work/sums" SHA256SUMS && ls -l)
