#!/bin/bash
# Compiles libvirt's modular daemons, which Debian does not ship, into /tmp/compiled. Run by build.sh in a root that is thrown away.
# Only their main programs are compiled: they use the libraries and drivers of Debian's packages.
# From the environment: APT, the command apt-get with the sources.
set -euo pipefail
daemons=(virt{qemu,network,storage,nodedev,secret,nwfilter}d)

$APT install dpkg-dev gcc gettext meson pkgconf xsltproc libxml2-utils python3-docutils \
  lib{c6,glib2.0,gnutls28,xml2,tirpc,json-c,udev,pciaccess,nl-route-3,pcap0.8}-dev
cd /usr/src
# The archive drops old revisions. Within a release of Debian, all have the same upstream version, which the linker checks.
$APT source "libvirt=$(dpkg-query --show --showformat='${source:Version}' libvirt0)" || $APT source libvirt
cd libvirt-*/
meson setup build --prefix=/usr --buildtype=plain --auto-features=disabled \
  -Drunstatedir=/run -Dinit_script=systemd -Dinitconfdir=/etc/sysconfig \
  -D{driver_{remote,libvirtd,qemu,network,secrets},storage_dir,json_c,udev,pciaccess,libnl,libpcap,polkit}=enabled
cd build

mkdir -p /tmp/compiled/{usr/sbin,usr/lib/systemd/system,etc/libvirt}
for daemon in "${daemons[@]}"; do
  mapfile -t parts < <(ninja -t query "src/$daemon" | awk '$NF ~ /\.[oa]$/ { print $NF }')
  ninja "${parts[@]}"
  # shellcheck disable=SC2046 # a list of words
  gcc -o "/tmp/compiled/usr/sbin/$daemon" "${parts[@]}" -l:libvirt{,-qemu,-lxc}.so.0 $(pkgconf --libs gio-2.0 libtirpc)
  cp src/"$daemon"{.service,{,-ro,-admin}.socket} /tmp/compiled/usr/lib/systemd/system
  cp "src/$daemon.conf" /tmp/compiled/etc/libvirt
done
