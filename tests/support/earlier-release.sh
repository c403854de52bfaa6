#!/usr/bin/env bash
# Builds a project as it was in an earlier release, for the upgrade tests, and prints the folder of its program. The build is kept.
#
#   tests/support/earlier-release.sh COMMIT PROJECT     for example: tests/support/earlier-release.sh 869ae27a src/Moldau
set -euo pipefail
cd "$(dirname "$0")/../.."
# Outside the clone, so that neither MSBuild nor the tests that search the repository mix the two trees.
tree=${XDG_CACHE_HOME:-$HOME/.cache}/moldau-releases/$1
program=$tree/programs/$2

if [ ! -e "$program/.built" ]; then
  git cat-file -e "$1^{commit}" 2>/dev/null || { echo "this clone lacks the release $1: git fetch --unshallow" >&2; exit 1; }
  echo "building $2 of the release $1" >&2
  mkdir -p "$tree"
  git archive "$1" | tar -xf - -C "$tree"
  # The installed SDK builds it, together with the .NET runtime that the release was made for.
  rm "$tree/global.json"
  dotnet build "$tree/$2" -c Release -v q --nologo --self-contained --use-current-runtime -o "$program" -p:TreatWarningsAsErrors=false \
    -p:RunAnalyzersDuringBuild=false -p:SourceRevisionId="$1" >&2
  touch "$program/.built"
fi
echo "$program"
