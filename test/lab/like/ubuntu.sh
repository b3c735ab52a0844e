#!/bin/bash
# Gives Debian the differences of Ubuntu. Run by build.sh in the new root. List each one in docs/lab.md.
# usage: ubuntu.sh VERSION CODENAME
set -euo pipefail
version=$1 codename=$2

cat >/usr/lib/os-release <<CONF
PRETTY_NAME="Ubuntu $version LTS (imitated)"
NAME="Ubuntu"
VERSION_ID="$version"
VERSION_CODENAME=$codename
ID=ubuntu
ID_LIKE=debian
UBUNTU_CODENAME=$codename
CONF

# --- As after "ufw allow OpenSSH" and "ufw enable".
ufw allow OpenSSH
sed -i 's/^ENABLED=no/ENABLED=yes/' /etc/ufw/ufw.conf

# --- Ubuntu's package names. Each folder here becomes a package.
mkdir /tmp/trees
cd /tmp/trees

# usage: unpack PACKAGE NEW-NAME
unpack() {
  dpkg-deb --raw-extract /srv/packages/"$1"_*.deb "$2"
  rm /srv/packages/"$1"_*.deb "$2/DEBIAN/md5sums"
  sed -i "s/^Package: .*/Package: $2/" "$2/DEBIAN/control"
  find "$2/DEBIAN" -name 'p*' -exec sed -i "s/-p $1\b/-p $2/; s/-L $1\b/-L $2/" {} +
}

# usage: empty NAME SIBLING DEPENDENCIES   It has the version of its sibling.
empty() {
  mkdir -p "$1/DEBIAN"
  {
    printf 'Package: %s\nDepends: %s\n' "$1" "$3"
    grep -E '^(Version|Architecture|Maintainer|Description):' "$2/DEBIAN/control"
  } >"$1/DEBIAN/control"
}

agents=usr/lib/ocf/resource.d/heartbeat
unpack resource-agents resource-agents-common
for part in base extra; do
  empty "resource-agents-$part" resource-agents-common resource-agents-common
  mkdir -p "resource-agents-$part/$agents"
done
mv resource-agents-common/$agents/{IPaddr2,LVM-activate,iSCSILogicalUnit,iSCSITarget,iscsi} resource-agents-base/$agents
mv resource-agents-common/$agents/* resource-agents-extra/$agents
for package in pacemaker-cli-utils pacemaker-resource-agents; do
  unpack $package $package
  sed -i -E '/^Depends:/s/ resource-agents(,|$)/ resource-agents-base\1/' $package/DEBIAN/control
done

unpack fence-agents-common fence-agents-common
empty fence-agents-base fence-agents-common fence-agents-common
for package in /srv/packages/fence-agents-*.deb; do
  dpkg-deb --extract "$package" fence-agents-base
  rm "$package"
done

if [ "$version" = 22.04 ]; then
  empty resource-agents resource-agents-common 'resource-agents-base, resource-agents-extra'
  rm /srv/packages/{nodejs_,node-,libnode}*.deb
  cp /tmp/node-12/*.deb /srv/packages
fi

for tree in *; do dpkg-deb -Znone --build "$tree" /srv/packages; done

# --- The tools that are written in Rust. cp, mv and rm stay GNU's.
if [ "$version" = 26.04 ]; then
  # usage: replace PATH NEW-PROGRAM
  replace() {
    test -x "$2"
    dpkg-divert --quiet --local --no-rename --add "$1"
    cp --archive "$1" "$1.distrib"
    ln -sf "$2" "$1"
  }
  # The stock image links it to true. In Rust, all tools are one program, which goes by the name that it is called with.
  ln -sf true.distrib /usr/bin/py3compile
  replace /usr/bin/sudo /usr/bin/sudo-rs
  for path in $(dpkg --listfiles coreutils | grep -E '^/usr/s?bin/' | grep -vE '/(cp|mv|rm)$'); do
    rust=/usr/lib/cargo/bin/coreutils/${path##*/}
    if [ -e "$rust" ]; then replace "$path" "$rust"; fi
  done
fi
