#!/bin/sh
# Run by mmdebstrap with the new root as $1. From the environment: MACHINES_OUT, the directory for kernel and initial RAM disk.
# The one image serves as host, witness and NFS server. libvirt, its AppArmor profiles and NFS keep Debian's settings.
set -eu
root=$1
units=$root/etc/systemd/system
version=$(ls "$root/usr/lib/modules")

# --- QEMU loads the kernel itself. The RAM disk only mounts the root file system.
chroot "$root" mktirfs -o /boot/initrd.small -m no -M no --include-modules=virtio_blk,crc32c_generic,ext4 "$version"
cp "$root/boot/vmlinuz-$version" "$MACHINES_OUT/vmlinuz"
cp "$root/boot/initrd.small" "$MACHINES_OUT/initrd"
cp "$(dirname "$0")/init.sh" "$root/usr/local/sbin/lab-init"

# --- Each machine gets its own name, ID and keys when it boots.
rm -f "$root"/etc/ssh/ssh_host_* "$root/etc/hostname" "$root/var/lib/dbus/machine-id"
: >"$root/etc/machine-id"
echo 'HostKey /etc/ssh/ssh_host_ed25519_key' >"$root/etc/ssh/sshd_config.d/lab.conf"
printf '127.0.0.1 localhost\n10.99.1.11 n1\n10.99.1.12 n2\n10.99.2.10 nas\n' >"$root/etc/hosts"
# There is no name server and no archive. All that deployment needs is installed.
: >"$root/etc/resolv.conf"
: >"$root/etc/apt/sources.list"
# The packages enable the cluster engine. It must not run before deployment has configured it.
chroot "$root" systemctl disable --quiet corosync.service pacemaker.service sbd.service logd.service nfs-server.service \
  corosync-qdevice.service corosync-qnetd.service

# --- NFS. All machines boot at once, so the hosts wait for the server.
for folder in vms backup old; do mkdir -p "$root/export/$folder" "$root/srv/$folder"; done
mkdir -p "$root/squashed" "$root/srv/squashed"
cat >"$root/etc/exports" <<'EXPORTS'
/export 10.99.2.0/24(rw,sync,no_subtree_check,no_root_squash)
/squashed 10.99.2.0/24(rw,sync,no_subtree_check)
EXPORTS
cat >"$root/etc/fstab" <<'FSTAB'
nas:/export/vms /srv/vms nfs retry=10,x-systemd.mount-timeout=600 0 0
nas:/export/backup /srv/backup nfs retry=10,x-systemd.mount-timeout=600 0 0
FSTAB

# --- The rest only saves time: emulated, each program that starts costs a second or so.
for unit in apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer e2scrub_reap.service dpkg-db-backup.timer fstrim.timer \
  logrotate.timer xfs_scrub_all.timer getty.target ldconfig.service modprobe@.service nfs-blkmap.service sshd-keygen.service \
  sys-kernel-debug.mount sys-kernel-tracing.mount proc-sys-fs-binfmt_misc.automount systemd-binfmt.service \
  systemd-firstboot.service systemd-hwdb-update.service systemd-journal-catalog-update.service systemd-logind.service \
  systemd-network-generator.service systemd-pstore.service systemd-sysusers.service systemd-update-done.service \
  systemd-modules-load.service systemd-tmpfiles-clean.timer systemd-udev-load-credentials.service; do
  ln -sf /dev/null "$units/$unit"
done
mkdir -p "$units-generators" "$units/systemd-udev-trigger.service.d" "$root/var/log/journal"
for generator in "$root"/usr/lib/systemd/system-generators/*; do
  name=$(basename "$generator")
  [ "$name" = systemd-fstab-generator ] || ln -sf /dev/null "$units-generators/$name"
done
printf '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=block\n' \
  >"$units/systemd-udev-trigger.service.d/lab.conf"
# For each of these scripts, "systemctl enable" has systemd read all units three times.
rm "$root"/etc/init.d/* "$root"/etc/rc?.d/*
# More than a hundred profiles, of programs that are not installed.
find "$root/etc/apparmor.d" -maxdepth 1 -type f ! -name '*libvirt*' -delete
# libvirt would start it to learn what it can do.
rm "$root/usr/bin/qemu-system-i386"
