#!/bin/sh
# Run by mmdebstrap with the new root as $1, while it can still reach the Debian archive.
# From the environment: LAB_OUT (directory for what is not part of the root), LAB_PASSWORD.
set -eu
root=$1
export LC_ALL=C.UTF-8

# --- Debian's kernel for virtual machines. It is only unpacked: as a package it needs a generic initial RAM disk, which
# is slow to build and slow to run under emulation.
kernel=$(chroot "$root" apt-cache depends linux-image-cloud-amd64 | sed -n 's/^ *Depends: \(linux-image-[^ ]*\)$/\1/p' | head -n 1)
mkdir "$root/tmp/debs"
chroot "$root" sh -c 'cd /tmp/debs && apt-get download --quiet "$@"' download "$kernel" busybox-static grub-common grub-pc-bin
unpacked=$root/tmp/unpacked
for deb in "$root"/tmp/debs/*.deb; do dpkg-deb --extract "$deb" "$unpacked"; done
mkdir -p "$root/boot/grub"
cp "$unpacked"/boot/vmlinuz-* "$root/boot/vmlinuz"
cp -a "$unpacked/usr/lib/modules" "$root/usr/lib/"
version=$(ls "$root/usr/lib/modules")
chroot "$root" depmod "$version"

# --- The initial RAM disk: it loads the drivers of the disk, and mounts it.
tree=$LAB_OUT/initramfs
mkdir -p "$tree/bin" "$tree/dev" "$tree/root" "$tree/modules" "$tree/vmware"
cp "$unpacked/usr/bin/busybox" "$tree/bin/"
cat >"$tree/init" <<'INIT'
#!/bin/busybox sh
busybox mount -t devtmpfs dev /dev
for module in /modules/*; do busybox insmod "$module"; done
[ -b /dev/vda ] || for module in /vmware/*; do busybox insmod "$module"; done
until [ -b /dev/vda1 ] || [ -b /dev/sda1 ]; do busybox sleep 0.1; done
for disk in /dev/vda1 /dev/sda1; do [ -b $disk ] && busybox mount -t ext4 -o ro $disk /root && break; done
exec busybox switch_root /root /sbin/init
INIT
chmod 755 "$tree/init"
# Numbered, because a module needs those before it.
add_modules() {
  folder=$1
  shift
  chroot "$root" modprobe --all --show-depends --set-version "$version" "$@" |
    awk '$1 == "insmod" && !seen[$2]++ { print 10 + NR, $2 }' |
    while read -r number module; do xz --decompress --stdout --force "$root$module" >"$tree/$folder/$number.ko"; done
}
add_modules modules virtio_pci virtio_blk virtio_console ext4
# On a simulated ESXi host, and on KVM after a move from there.
add_modules vmware vmw_pvscsi sd_mod
(cd "$tree" && bin/busybox find . | bin/busybox cpio -o -H newc) >"$root/boot/initrd"

# --- The boot loader. no_timer_check: on a busy machine the kernel takes the emulated timer for broken, and panics.
cat >"$root/boot/grub/grub.cfg" <<'CONF'
linux /boot/vmlinuz console=tty0 console=ttyS0 quiet no_timer_check mitigations=off cryptomgr.notests
initrd /boot/initrd
boot
CONF
grub=/tmp/unpacked/usr/lib/grub/i386-pc
chroot "$root" /tmp/unpacked/usr/bin/grub-mkimage --directory "$grub" --format i386-pc --prefix '(hd0,msdos1)/boot/grub' \
  biosdisk part_msdos ext2 linux normal >"$LAB_OUT/core.img"
cp "$root$grub/boot.img" "$LAB_OUT/"
rm -rf "$tree" "$unpacked" "$root/tmp/debs"

# --- The system.
echo 'LABEL=root / ext4 defaults 0 1' >"$root/etc/fstab"
echo guest >"$root/etc/hostname"
: >"$root/etc/resolv.conf"
echo "root:$LAB_PASSWORD" | chroot "$root" chpasswd

# --- The database. In WAL mode with synchronous=FULL, a row that a reader sees is on the disk.
mkdir "$root/var/lib/ledger"
chroot "$root" sqlite3 /var/lib/ledger/ledger.db 'PRAGMA journal_mode = WAL' \
  'CREATE TABLE entries (number INTEGER PRIMARY KEY, content BLOB NOT NULL)' >/dev/null
cat >"$root/usr/local/sbin/write-ledger" <<'SCRIPT'
#!/bin/sh
{
  echo '.timeout 60000'
  echo 'PRAGMA synchronous = FULL;'
  while echo 'INSERT INTO entries (content) VALUES (randomblob(1000));'; do sleep 1; done
} | sqlite3 -bail /var/lib/ledger/ledger.db
SCRIPT
chmod 755 "$root/usr/local/sbin/write-ledger"
cat >"$root/etc/systemd/system/ledger.service" <<'UNIT'
[Unit]
Description=Commits a row to a database every second

[Service]
ExecStart=/usr/local/sbin/write-ledger
Restart=always

[Install]
WantedBy=multi-user.target
UNIT
chroot "$root" systemctl enable --quiet ledger.service

# --- Under emulation, every program that runs at boot counts.
for unit in apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service \
  fstrim.timer getty-static.service ldconfig.service modprobe@.service systemd-hwdb-update.service \
  systemd-journal-catalog-update.service systemd-pstore.service systemd-sysusers.service dev-hugepages.mount \
  dev-mqueue.mount sys-fs-fuse-connections.mount sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount; do
  ln -sf /dev/null "$root/etc/systemd/system/$unit"
done
# Running udev's rules for all devices would take half of the boot.
mkdir "$root/etc/systemd/system/systemd-udev-trigger.service.d"
cat >"$root/etc/systemd/system/systemd-udev-trigger.service.d/few.conf" <<'UNIT'
[Service]
ExecStart=
ExecStart=udevadm trigger --action=add --subsystem-match=virtio-ports --subsystem-match=block --subsystem-match=virtio
ExecStart=udevadm trigger --action=add /sys/class/tty/ttyS0
UNIT
mkdir -p "$root/etc/systemd/system-generators"
for generator in "$root"/usr/lib/systemd/system-generators/*; do
  case $generator in
    */systemd-fstab-generator | */systemd-getty-generator) ;;
    *) ln -s /dev/null "$root/etc/systemd/system-generators/$(basename "$generator")" ;;
  esac
done
