#!/bin/bash
# Turns the repository in /srv/packages into one for dnf: Debian's programs, with RHEL's package names. Perl moves from the root into it.
set -euo pipefail
repository=/srv/packages
mkdir /tmp/trees /tmp/debs /tmp/installed
mv $repository/* /tmp/debs
cd /tmp/trees

# usage: pack TARGET-FOLDER NAME VERSION [LINE-OF-THE-SPEC...]   Uses up the folder NAME, and takes scripts from the file NAME.scripts.
pack() {
  local target=$1 name=$2 version=$3 path
  shift 3
  mkdir -p "$name"
  rm -rf "$name"/usr/share/{doc,man,locale,lintian} "$name/etc/init.d"
  {
    printf '%s\n' "Name: $name" "Version: $version" 'Release: 1.el9' "Summary: $name" 'License: as in Debian' 'AutoReqProv: no' "$@"
    printf '%s\n' %description "$name" %install "cp -a $PWD/$name/. %{buildroot}"
    if [ -e "$name.scripts" ]; then cat "$name.scripts"; fi
    printf '%s\n' '%posttrans' 'if [ -d /run/systemd/system ]; then'
    if [ -d "$name/usr/lib/tmpfiles.d" ]; then echo "systemd-tmpfiles --create $(find "$name/usr/lib/tmpfiles.d" -type f -printf '%f ')"; fi
    if [ -d "$name/usr/lib/systemd/system" ]; then echo 'systemctl daemon-reload'; fi
    printf '%s\n' ': ; fi' %files
    find "$name" -mindepth 1 -type d -printf '/%P\n' | while read -r path; do [ -e "$path" ] || echo "%dir \"$path\""; done
    find "$name" ! -type d -printf '"/%P"\n' | sed 's|^"/etc/|%config(noreplace) &|'
  } >/tmp/spec
  rpmbuild --quiet -bb --define '_topdir /tmp/rpmbuild' --define "_rpmdir $target" --define '_binary_payload w1.zstdio' \
    --define '__os_install_post %{nil}' --define 'debug_package %{nil}' --define '_build_id_links none' /tmp/spec
  rm -r "$name"
}

upstream() { sed -E 's/^[0-9]+://; s/[-+~].*//'; }
renamed() { echo "${1/pacemaker-cli-utils/pacemaker-cli}"; }

# --- What the root has already. These packages are empty, and dnf's history does not know them, as in an image that was built without it.
# usage: installed NAME DEBIAN-PACKAGE [LINE-OF-THE-SPEC...]
installed() { pack /tmp/installed "$1" "$(dpkg-query --show --showformat='${Version}' "$2" | upstream)" "${@:3}"; }
pack /tmp/installed redhat-release 9.6 'Provides: system-release, system-release(releasever) = 9'
installed bash bash 'Provides: /bin/sh'
installed iputils iputils-ping
installed qemu-img qemu-utils
installed qemu-kvm qemu-system-x86 'Requires: qemu-img'
installed libvirt-client libvirt-clients
installed libvirt-daemon-kvm libvirt-daemon 'Requires: qemu-kvm'
for name in openssh-server firewalld e2fsprogs util-linux python3; do installed $name $name; done
rpm --install /tmp/installed/*/*.rpm
cp -r /tmp/installed/* $repository

# --- The cluster's packages. None starts or enables a service.
cat >pacemaker-common.scripts <<'SPEC'
%post
getent group haclient >/dev/null || groupadd --system --gid 189 haclient
getent passwd hacluster >/dev/null || useradd --system --uid 189 --gid haclient --shell /sbin/nologin hacluster
install -d -o hacluster -g haclient -m 750 /var/lib/pacemaker /var/lib/pacemaker/blackbox /var/lib/pacemaker/cib /var/lib/pacemaker/cores /var/lib/pacemaker/pengine
install -d -o hacluster -g haclient -m 770 /var/log/pacemaker /var/log/pacemaker/bundles
SPEC
# These need Debian's scripts, or came with dnf and firewalld.
rm /tmp/debs/{chrony,crmsh,watchdog}_*.deb
for name in $(dpkg-query --show --showformat='${Package}\n'); do
  rm -f /tmp/debs/"$name"_*.deb
done
for deb in /tmp/debs/*.deb; do
  name=$(renamed "$(dpkg-deb --field "$deb" Package)")
  version=$(dpkg-deb --field "$deb" Version | upstream)
  lines=()
  for needed in $(dpkg-deb --field "$deb" Depends | tr , '\n' | awk -F '[ :]+' '{ print $1 == "" ? $2 : $1 }'); do
    if compgen -G "/tmp/debs/${needed}_*" >/dev/null; then lines+=("Requires: $(renamed "$needed")"); fi
  done
  dpkg-deb --extract "$deb" "$name"
  if [ -d "$name/etc/default" ]; then mv "$name/etc/default" "$name/etc/sysconfig"; fi
  find "$name" -type f -name '*.service' -exec sed -i 's|/etc/default/|/etc/sysconfig/|' {} +
  case $name in
    corosync) mv corosync/etc/corosync/corosync.conf{,.example} ;;
    nodejs) node=$version lines+=('Epoch: 1' "ModularityLabel: nodejs:${version%%.*}:1:rhel9") ;;
  esac
  pack $repository "$name" "$version" "${lines[@]}"
done

# --- The plain package nodejs is old. Debian's own is in a module stream, which is not enabled.
if [ -d /tmp/node-16 ]; then
  mkdir -p nodejs/usr/{bin,lib/node-16/{bin,lib}}
  cp /tmp/node-16/bin/node nodejs/usr/lib/node-16/bin
  ldd /tmp/node-16/bin/node | awk '$3 ~ "^/tmp/" { print $3 }' | xargs cp -t nodejs/usr/lib/node-16/lib
  ln -s ../lib/node-16/bin/node nodejs/usr/bin/node
  old=$(nodejs/usr/bin/node -p process.versions.node)
else
  for deb in /tmp/node-12/*.deb; do dpkg-deb --extract "$deb" nodejs; done
  old=$(dpkg-deb --field /tmp/node-12/nodejs_*.deb Version | upstream)
fi
pack $repository nodejs "$old" 'Epoch: 1'
cat >$repository/modules.yaml <<YAML
---
document: modulemd
version: 2
data:
  name: nodejs
  stream: "${node%%.*}"
  version: 1
  context: rhel9
  arch: x86_64
  summary: Javascript runtime
  description: Javascript runtime
  license: { module: [MIT], content: [MIT] }
  dependencies: [{ requires: { platform: [el9] } }]
  profiles: { common: { rpms: [nodejs] } }
  artifacts: { rpms: ["nodejs-1:$node-1.el9.x86_64"] }
...
---
document: modulemd-defaults
version: 1
data:
  module: nodejs
  profiles: { "${node%%.*}": [common] }
...
YAML

# --- Perl. The interpreter comes with few modules, and no other package brings it along.
version=$(dpkg-query --show --showformat='${Version}' perl | upstream)
# usage: take PACKAGE PATH...
take() {
  mkdir "$1"
  cp --archive --parents "${@:2}" "$1"
  rm -r "${@:2}"
}
take perl-interpreter /usr/bin/perl /usr/bin/perl5* /usr/lib/*/perl-base
take perl /usr/share/perl /usr/lib/*/perl
pack $repository perl-interpreter "$version"
pack $repository perl "$version" 'Requires: perl-interpreter'

createrepo_c --quiet $repository
