#!/bin/sh
# Builds the disk of the real guest, without running a virtual machine.
# usage: build.sh DIRECTORY   The result is DIRECTORY/disk.qcow2. From the environment: LAB_PASSWORD.
set -eu
export LAB_OUT=$1
root=$LAB_OUT/root
raw=$LAB_OUT/disk.raw

# The last two are libraries of grub-mkimage.
packages=systemd-sysv,udev,kmod,login,e2fsprogs,qemu-guest-agent,sqlite3,libdevmapper1.02.1,liblzma5
mmdebstrap --mode=root --variant=minbase --include="$packages" --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/locale/*' --customize-hook="$(dirname "$0")/customize.sh" \
  trixie "$root" http://deb.debian.org/debian
systemd-machine-id-setup --root="$root"

# 1 GiB, with one partition from 1 MiB on. The boot loader is before it.
truncate --size=1G "$raw"
mkfs.ext4 -q -L root -d "$root" -E offset=1048576,lazy_itable_init=0 "$raw" 1023M
put() { dd of="$raw" bs=1 seek="$1" conv=notrunc status=none; }
head -c 440 "$LAB_OUT/boot.img" | put 0
# Bootable, of type Linux, from sector 2048, 2095104 sectors long.
printf '\200\376\377\377\203\376\377\377\000\010\000\000\000\370\037\000' | put 446
printf '\125\252' | put 510
put 512 <"$LAB_OUT/core.img"

qemu-img convert -f raw -O qcow2 "$raw" "$LAB_OUT/disk.qcow2"
rm -rf "$root" "$raw" "$LAB_OUT/boot.img" "$LAB_OUT/core.img"
