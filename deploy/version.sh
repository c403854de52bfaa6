#!/bin/sh
# Prints the version of Directory.Build.props. With an argument, it first sets the version there and in the chart, because Helm reads a
# chart's version only from Chart.yaml.
#
#   deploy/version.sh [VERSION]
set -eu
cd "$(dirname "$0")/.."
edit() { sed -E "$2" "$1" > "$1.new" && mv "$1.new" "$1"; }
if [ $# != 0 ]; then
  echo "$1" | grep -qxE '[0-9]+\.[0-9]+\.[0-9]+' || { echo "expected a version such as 1.2.3, not '$1'" >&2; exit 2; }
  edit Directory.Build.props "s|(<DevelopmentVersion>)[^<]*|\\1$1|"
  edit deploy/helm/moldau/Chart.yaml "s/^(version|appVersion): .*/\\1: $1/"
fi
sed -n 's|.*<DevelopmentVersion>\(.*\)</DevelopmentVersion>.*|\1|p' Directory.Build.props
