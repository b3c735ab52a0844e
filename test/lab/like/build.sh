#!/bin/sh
# Builds a layer over the stock image. Runs in mount and process namespaces of its own, so nothing is left if it is killed.
# usage: build.sh STOCK-IMAGE OUT SCRIPT ARGUMENT...   SCRIPT, from this folder, runs in the new root, with the repository in /srv/packages.
# From the environment: LAB_SOURCES (for apt), LAB_INSTALL, and LAB_OLD_NODE: 12 is put into /tmp/node-12 as packages, 16 into /tmp/node-16.
# LAB_COMPILE, unless empty, is a script of this folder that leaves programs in /tmp/compiled.
set -eu
stock=$1 out=$2 script=$3
shift 3
root=$out/merged
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
inside() { chroot "$root" env HOME=/root TMPDIR=/tmp PATH=/usr/sbin:/usr/bin "$@"; }

mkdir "$out/root" "$out/work" "$root"
cp -a "$stock/packages" "$out/packages"
mount -t overlay -o "lowerdir=$stock/root,upperdir=$out/root,workdir=$out/work" minime-like "$root"
mount -t proc -o ro proc "$root/proc"
for folder in tmp run var/lib/apt/lists var/cache/apt; do mount -t tmpfs tmpfs "$root/$folder"; done
mount --bind "$out/packages" "$root/srv/packages"
mount --bind -o ro /etc/resolv.conf "$root/etc/resolv.conf"
cp -r "$(dirname "$0")" "$root/tmp/like"

echo "$LAB_SOURCES" >"$root/tmp/sources.list"
[ -z "$LAB_COMPILE" ] || sed -i 'p; s/^deb /deb-src /' "$root/tmp/sources.list"
apt='apt-get --quiet --yes --no-install-recommends -o Dir::Etc::SourceList=/tmp/sources.list -o Acquire::Languages=none'
inside sh -c "$apt --error-on=any update && $apt install --download-only $LAB_INSTALL"
case $LAB_OLD_NODE in
  12) inside sh -c "mkdir /tmp/node-12 && cd /tmp/node-12 && $apt download nodejs/bullseye libnode72 libicu67 libssl1.1" ;;
  16) micromamba create --yes --prefix "$root/tmp/node-16" --override-channels --channel conda-forge nodejs=16 ;;
esac

# In a root of its own, so that hosts get no compiler.
if [ -n "$LAB_COMPILE" ]; then
  scratch=$out/scratch
  mkdir -p "$scratch/root" "$scratch/work" "$scratch/merged"
  mount -t overlay -o "lowerdir=$stock/root,upperdir=$scratch/root,workdir=$scratch/work" minime-like "$scratch/merged"
  for path in proc tmp var/lib/apt/lists etc/resolv.conf; do mount --bind "$root/$path" "$scratch/merged/$path"; done
  (root=$scratch/merged && inside APT="$apt" bash "/tmp/like/$LAB_COMPILE")
  umount --recursive "$scratch/merged"
  rm -r "$scratch"
fi

# Without this machine's network: ufw tries out rules in the kernel even while it is off.
unshare --net --uts chroot "$root" env HOME=/root TMPDIR=/tmp PATH=/usr/sbin:/usr/bin sh -euc "
  printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
  chmod 755 /usr/sbin/policy-rc.d
  $apt install $LAB_INSTALL
  rm /usr/sbin/policy-rc.d
  bash /tmp/like/$script $*"

umount --recursive "$root"
rmdir "$root"
rm -r "$out/work"
cd "$out/packages"
if [ -e Packages ]; then
  rm Release
  apt-ftparchive packages . >Packages
  apt-ftparchive release . >../Release
  mv ../Release .
fi
