#!/bin/sh
# Makes a package for Linux from a folder with the published program.
#
#   deploy/packages/linux.sh deb|rpm FOLDER VERSION x64|arm64 OUT
set -eu
[ $# = 5 ] || { sed -n '2,4s/^# \{0,1\}//p' "$0" >&2; exit 2; }
format=$1 program=$2 architecture=$4
out=$(readlink -f "$5")
# Sorts a preview before its release: 1.0.0~rc.1.
version=$(printf %s "$3" | tr - '~')
here=$(dirname "$(readlink -f "$0")")
deploy=$(dirname "$here")
export SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct)}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root

install -d "$root/opt" "$root/usr/bin"
cp -R "$program" "$root/opt/moldau"
chmod -R u=rwX,go=rX "$root"
ln -s ../../opt/moldau/moldau "$root/usr/bin/moldau"
install -D -m 644 "$deploy/moldau.service" "$root/usr/lib/systemd/system/moldau.service"
install -D -m 644 "$deploy/server.properties" "$root/etc/moldau/server.properties"

deb() {
  [ "$architecture" != x64 ] || architecture=amd64
  install -D -m 644 "$deploy/../LICENSE" "$root/usr/share/doc/moldau/copyright"
  install -d "$root/DEBIAN"
  sed -e "s/@VERSION@/$version/" -e "s/@ARCHITECTURE@/$architecture/" \
    -e "s/@SIZE@/$(du -sk --apparent-size "$root" | cut -f 1)/" "$here/deb/control" > "$root/DEBIAN/control"
  install -m 644 "$here/deb/conffiles" "$root/DEBIAN"
  install -m 755 "$here/deb/preinst" "$here/deb/postinst" "$here/deb/prerm" "$here/deb/postrm" "$root/DEBIAN"
  dpkg-deb --root-owner-group -Z"${COMPRESSION:-xz}" --build "$root" "$out/moldau_${version}_$architecture.deb" > "$work/log" || { cat "$work/log" >&2; exit 1; }
}

rpm() {
  case $architecture in x64) architecture=x86_64 ;; arm64) architecture=aarch64 ;; esac
  install -d "$root/var/lib/moldau"
  rpmbuild -bb --quiet --target "$architecture-linux" --define "_topdir $work" --define "_dbpath $work/db" --define "_rpmdir $out" \
    --define "release_version $version" --define "tree $root" "$here/moldau.spec"
}

case $format in
  deb) deb ;;
  rpm) rpm ;;
esac
