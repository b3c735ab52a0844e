#!/bin/sh
# Run by mmdebstrap after machines/customize.sh, with the new root as $1. List what differs from a stock host in docs/lab.md.
set -eu
root=$1
here=$(dirname "$0")

# --- A single host with local disks.
chroot "$root" apt-get purge --quiet --yes corosync 'pacemaker*' sbd resource-agents nfs-kernel-server nfs-common rpcbind
: >"$root/etc/fstab"
rm -r "$root/export" "$root/squashed"
cp "$here/init.sh" "$root/usr/local/sbin/lab-init"
mkdir -p "$root/root/.ssh"
for file in etc/hostname etc/ssh/ssh_host_ed25519_key etc/ssh/ssh_host_ed25519_key.pub root/.ssh/authorized_keys; do
  install -m 600 /dev/null "$root/$file"
done

sed -i 's/^SELINUX=.*/SELINUX=enforcing/' "$root/etc/selinux/config"

# --- semodule links the whole policy for each change. Emulated, the modules of programs that are not installed would cost minutes.
kept=" base apt clock container dmidecode dnsmasq getty hostname iptables logrotate lvm mta netutils ntp policykit qemu ssh su unconfined unprivuser virt xdg xserver "
unused=
for module in $(chroot "$root" semodule --store default --list-modules=full | awk '{ print $2 }'); do
  case $kept in *" $module "*) ;; *) unused="$unused --remove=$module" ;; esac
done
cp "$here/lab.cil" "$root/tmp"
# shellcheck disable=SC2086 # a list of words
chroot "$root" semodule --store default --noreload --priority 100 $unused --install /tmp/lab.cil
