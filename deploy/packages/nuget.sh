#!/bin/sh
# Makes the NuGet packages of a release, with their symbol packages. Further arguments are options of `dotnet pack`.
#
#   deploy/packages/nuget.sh VERSION OUT [OPTION...]
set -eu
[ $# -ge 2 ] || { sed -n '2,4s/^# \{0,1\}//p' "$0" >&2; exit 2; }
version=$1
mkdir -p "$2"
out=$(readlink -f "$2")
shift 2
cd "$(dirname "$0")/../.."

# Development builds are DevelopmentVersion.TIME. For that version itself, src/Packages.targets adds a fourth number that outranks them.
development=$(deploy/version.sh)
last_build=$development.2147483647
if [ "$version" != "$development" ] && [ "$(printf '%s\n' "$version" "$last_build" | tr - '~' | sort -V | tail -1)" = "$last_build" ]; then
  echo "warning: NuGet prefers the development builds of $development to the packages of $version" >&2
fi

# A solution without the tests, whose packages need not be restored.
mkdir -p artifacts
{
  echo '<Solution>'
  for project in src/Moldau/*.csproj src/*/*/*.csproj; do echo "  <Project Path=\"../$project\" />"; done
  echo '</Solution>'
} > artifacts/Packages.slnx

# The symbols get the sources, and paths that do not depend on the machine.
dotnet pack artifacts/Packages.slnx -c Release -o "$out" -v quiet --nologo \
  -p:Version="$version" -p:IsRelease=true -p:ContinuousIntegrationBuild=true -p:EmbedAllSources=true "$@"
