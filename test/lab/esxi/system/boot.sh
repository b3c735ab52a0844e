#!/bin/sh
# Process 1 of a simulated host, in namespaces of its own: when it is killed, all else ends with it.
# usage: boot.sh SITE HOST NODE
set -eu
# A new namespace has a copy of every mount, which would keep the disks and networks of other tests in use.
awk -v used="$1/ $3" '$2 != "/" && !index(used, $2 "/") && ($1 ~ /^\/dev\/loop/ || $3 ~ /^(nsfs|overlay|fuse)/) { print $2 }' /proc/mounts |
  xargs -r umount --lazy --no-canonicalize --internal-only 2>/dev/null || true
cd "$1/hosts/$2/root"
rm -rf tmp/* var/run/* ../run
mkdir ../run var/run/sshd
for folder in usr/lib usr/lib64; do [ ! -d "/$folder" ] || mount --bind -o ro "/$folder" "$folder"; done
for device in null zero urandom random tty; do mount --bind "/dev/$device" "dev/$device"; done
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
mount -t proc proc proc
mount --bind -o ro "$1/locks" var/lock/vmfs
# Not with exec: the shell reaps the orphans.
"$3" "$1/hostd.cjs" "$1" "$2"
exit
