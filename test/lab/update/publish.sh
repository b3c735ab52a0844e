#!/bin/bash
# Runs in a lab host. Repacks installed packages with a higher version, and adds them to the repository of updates.
# They keep Debian's programs and maintainer scripts, so their installation restarts what a real update restarts.
# usage: publish.sh REPOSITORY SUFFIX CHANGE PACKAGE...   CHANGE is a shell command that runs in the tree of each package.
set -euo pipefail
repository=$1 suffix=$2 change=$3
shift 3
mkdir -p "$repository"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for package in "$@"; do
  tree=$work/$package
  mkdir -p "$tree/DEBIAN"
  version=$(dpkg-query --show --showformat='${Version}' "$package")
  # Packages from one source depend on each other's exact version.
  renumber="s/^Version: .*/Version: $version$suffix/;"
  for sibling in "$@"; do renumber+="s/\\( $sibling (= [^)]*\\))/\\1$suffix)/g;"; done
  dpkg-query --status "$package" | sed "/^Status:/d; /^Config-Version:/d; /^Conffiles:/d; /^ \\//d; $renumber" >"$tree/DEBIAN/control"
  for part in preinst postinst prerm postrm triggers conffiles config templates; do
    for file in /var/lib/dpkg/info/"$package"{,:"$(dpkg --print-architecture)"}."$part"; do
      if [ -e "$file" ]; then cp "$file" "$tree/DEBIAN/$part"; fi
    done
  done
  # The lab installs no manuals, although dpkg lists them.
  dpkg-query --listfiles "$package" | while read -r path; do
    if [[ $path = /?* && $path != /. && (-e $path || -L $path) ]]; then echo "${path#/}"; fi
  done | tar --create --directory=/ --no-recursion --files-from=- | tar --extract --directory="$tree"
  (cd "$tree" && sh -ec "$change")
  file=${package}_${version#*:}$suffix.deb
  dpkg-deb -Znone --build "$tree" "$repository/$file" >/dev/null
  {
    dpkg-deb --field "$repository/$file"
    printf 'Filename: ./%s\nSize: %s\n' "$file" "$(stat --format=%s "$repository/$file")"
    printf 'SHA256: %s\n\n' "$(sha256sum <"$repository/$file" | cut -d' ' -f1)"
  } >>"$repository/Packages"
done
