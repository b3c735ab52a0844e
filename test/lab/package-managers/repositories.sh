#!/bin/sh
# Runs in the chroot. Builds repositories of dummy packages in /srv, named as in the real distributions.
set -eu

# package REPOSITORY NAME VERSION [TAGS [PATH]]. PATH becomes a program that prints VERSION.
package() {
  {
    printf 'Name: %s\nVersion: %s\nRelease: 1\nSummary: dummy\nLicense: MIT\nBuildArch: noarch\nAutoReq: no\n%b\n' "$2" "$3" "${4:-}"
    printf '%%description\ndummy\n'
    if [ $# -eq 5 ]; then
      printf '#!/bin/sh\necho %s\n' "$3" >/tmp/program
      printf '%%install\ninstall -D /tmp/program %%{buildroot}%s\n' "$5"
    fi
    printf '%%files\n%s\n' "${5:-}"
  } >/tmp/dummy.spec
  rpmbuild --quiet -bb --define "_rpmdir /srv/$1" --define '__os_install_post %{nil}' /tmp/dummy.spec
}

library=corosynclib-with-a-name-so-long-that-its-row-in-a-table-must-be-wrapped
for name in filesystem "$library" recommended pacemaker-cli sbd resource-agents psmisc xfsprogs perl qemu-img iputils \
  openssh-server fence-agents-sbd perl-interpreter perl-Digest-SHA perl-IO perl-IO-Socket-IP perl-JSON-PP perl-Time-HiRes; do
  package base "$name" 1
done
package base corosync 3 "Requires: $library\nRecommends: recommended"
package base pacemaker 2 'Requires: corosync'
package base qemu-kvm 9 'Requires: qemu-img'
package base application 1 'Requires: nodejs'
package base uninstallable 1 'Requires: nowhere'

# node REPOSITORY VERSION [TAGS]
node() {
  package "$1" nodejs-libs "$2" "Epoch: 1\n${3:-}"
  package "$1" nodejs "$2" "Epoch: 1\nRequires: nodejs-libs = 1:$2\n${3:-}" /usr/bin/node
}
node node-16 16.20.2
node node-22 22.19.0
package fedora nodejs24 24.13.0 '' /usr/bin/node-24
package fedora nodejs24-bin 24.13.0 'Requires: nodejs24' /usr/bin/node
package suse nodejs22 22.15.1 'Provides: nodejs' /usr/bin/node22

for stream in 18 22; do
  node streams $stream.20.0 "ModularityLabel: nodejs:$stream:1:rhel9"
  cat >>/srv/streams/modules.yaml <<END
---
document: modulemd
version: 2
data:
  name: nodejs
  stream: "$stream"
  version: 1
  context: rhel9
  arch: noarch
  summary: Javascript runtime
  description: dummy
  license: { module: [MIT] }
  profiles: { common: { rpms: [nodejs] } }
  artifacts: { rpms: ["nodejs-1:$stream.20.0-1.noarch", "nodejs-libs-1:$stream.20.0-1.noarch"] }
...
END
done

for repository in /srv/*; do createrepo_c --quiet "$repository"; done
