#!/bin/bash
# Gives Debian the differences of RHEL 9. Run by build.sh in the new root. List each one in docs/lab.md.
set -euo pipefail

cat >/usr/lib/os-release <<'CONF'
PRETTY_NAME="Red Hat Enterprise Linux 9 (imitated)"
NAME="Red Hat Enterprise Linux"
VERSION_ID="9.6"
ID="rhel"
ID_LIKE="fedora"
PLATFORM_ID="platform:el9"
CONF

# RHEL's zone "public" allows this beside ssh and dhcpv6-client.
firewall-offline-cmd --add-service=cockpit

# --- dnf and rpm take the place of apt and dpkg.
mkdir -p /etc/rpm /etc/dnf /etc/yum.repos.d /etc/sysconfig
echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
cat >/etc/dnf/dnf.conf <<'CONF'
[main]
gpgcheck=1
installonly_limit=3
clean_requirements_on_remove=True
best=True
skip_if_unavailable=False
CONF
cat >/etc/yum.repos.d/lab.repo <<'CONF'
[lab]
name=Lab
baseurl=file:///srv/packages
gpgcheck=0
CONF
bash /tmp/like/rpms.sh
rm -r /usr/bin/{apt,dpkg}* /etc/apt /etc/debian_version

# For a unit that has an init script, systemctl would call a Perl program.
rm /etc/init.d/*

# --- libvirt's modular daemons. Only virtqemud starts at boot. The others start with a connection, and end after two idle minutes.
cp -r /tmp/compiled/* /
systemctl disable libvirtd.service libvirtd{,-ro,-admin}.socket
systemctl mask libvirtd.service libvirtd{,-ro,-admin,-tcp,-tls}.socket
systemctl enable virtqemud.service virt{network,storage,nodedev,secret,nwfilter}d.socket
# RHEL's client is built to look for their sockets. Debian's does so only if it has an address. remote_mode = "direct" is no
# substitute: with that, it refuses SSH, and so migrations.
echo 'uri_default = "qemu:///system"' >>/etc/libvirt/libvirt.conf
