#!/usr/bin/env bash
# Builds the documentation site into artifacts/site, and fails on a broken link. Options go to DocFX: --serve serves the site.
# The API reference is read from the assemblies, so build first: dotnet build Moldau.slnx -c Release
set -euo pipefail
cd "$(dirname "$0")/.."
stage=artifacts/site-source
site=artifacts/site

files() { git ls-files --cached --others --exclude-standard -- "$@"; }

# The site keeps the layout of the repository, so the same relative links work in both. It has all pages, and the files that they link to.
stage_pages() {
  local page link linked=()
  while read -r page; do
    while read -r link; do
      linked+=("$(dirname "$page")/${link#](}")
    done < <(grep -oE '\]\([^)#: ]+[)#]' "$page" | sed 's/.$//' | grep -v '\.md$')
  done < <(files '*.md')
  files '*.md' docs/toc.yml "${linked[@]}" | tar -cf - -T - | tar -xf - -C "$stage"
  rm -r "$stage/docs/site"
  cp -R docs/site/. "$stage"
}

# The reference has the types in the public API lists, which leave out what users of the packages never see.
stage_assemblies() {
  local list project assembly types
  mkdir "$stage/assemblies"
  for list in src/*/*/PublicAPI.Shipped.txt; do
    project=$(dirname "$list")
    assembly=$project/bin/Release/net11.0/$(basename "$project")
    [ -f "$assembly.dll" ] || { echo "$assembly.dll is missing: dotnet build Moldau.slnx -c Release" >&2; exit 1; }
    cp "$assembly.dll" "$assembly.xml" "$stage/assemblies"
  done
  types=$(grep -hE '^[A-Z][A-Za-z0-9_.<>, ]+$' src/*/*/PublicAPI.*.txt | sed -E 's/<[^>]*>/.[0-9]/g' | paste -sd '|' -)
  cat >"$stage/filter.yml" <<EOF
apiRules:
- include: { type: Type, uidRegex: '^($types)\$' }
- exclude: { type: Type }
EOF
}

rm -rf "$stage" "$site"
mkdir -p "$stage"
stage_pages
stage_assemblies
dotnet tool restore >/dev/null
# Profile-guided compilation and frequent collections cost more than they gain in a run this short.
export DOTNET_TieredPGO=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x4000000
dotnet docfx "$stage/docfx.json" --logLevel warning --warningsAsErrors "$@"
echo "the site is in $site"
