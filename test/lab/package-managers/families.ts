export interface Family {
  /** A script that builds a package with a configuration file into `/srv/updates`. `after` runs when it is installed. */
  offer(name: string, version: number, after?: string): string;
  /** Installs all that was offered so far. */
  installAll: string;
}

export const debs: Family = {
  offer: (name, version, after = 'true') => `
    mkdir -p /tmp/${name}/DEBIAN /tmp/${name}/etc /srv/updates; cd /tmp/${name}
    printf 'Package: ${name}\\nVersion: ${version}-1\\nArchitecture: all\\nMaintainer: none\\nDescription: dummy\\n' >DEBIAN/control
    echo ${version} >etc/${name}.conf; echo /etc/${name}.conf >DEBIAN/conffiles
    printf '#!/bin/sh\\n${after}\\n' >DEBIAN/postinst; chmod 755 DEBIAN/postinst
    file=${name}_${version}.deb; cd /srv/updates; dpkg-deb --build /tmp/${name} $file
    { dpkg-deb --field $file; echo "Filename: ./$file"; echo "Size: $(stat -c %s $file)"; echo "SHA256: $(sha256sum <$file | cut -c-64)"; echo; } >>Packages
    rm -f /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] copy:/srv/updates ./' >/etc/apt/sources.list`,
  installAll: 'dpkg --install /srv/updates/*.deb',
};

export const rpms: Family = {
  offer: (name, version, after = 'true') => `
    printf '%s\\n' 'Name: ${name}' 'Version: ${version}' 'Release: 1' 'Summary: dummy' 'License: MIT' 'BuildArch: noarch' 'AutoReq: no' \\
      '%description' dummy '%install' 'mkdir -p %{buildroot}/etc; echo ${version} >%{buildroot}/etc/${name}.conf' \\
      '%pre -p <lua>' '${after === 'true' ? 'x = 1' : 'error("broken")'}' '%files' '%config(noreplace) /etc/${name}.conf' >/tmp/dummy.spec
    rpmbuild --quiet -bb --define '_rpmdir /srv/updates' --define '__os_install_post %{nil}' /tmp/dummy.spec
    createrepo_c --quiet --revision ${version} --set-timestamp-to-revision /srv/updates`,
  installAll: 'rpm --install /srv/updates/noarch/*',
};
