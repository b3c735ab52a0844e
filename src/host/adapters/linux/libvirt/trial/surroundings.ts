import { stat } from 'node:fs/promises';
import { libvirtPaths } from '../paths.ts';

/**
 * Files and folders of this host that change with its packages (Debian, RHEL, SUSE), and with libvirt's secrets,
 * storage pools, networks and settings.
 */
const places = [
  '/var/lib/dpkg/status',
  '/var/lib/rpm/rpmdb.sqlite',
  '/usr/lib/sysimage/rpm/rpmdb.sqlite',
  '/usr/lib/sysimage/rpm/Packages.db',
  libvirtPaths.secrets,
  libvirtPaths.pools,
  libvirtPaths.networks,
  libvirtPaths.config,
];

/** When each of them has changed. */
export async function surroundings(paths: readonly string[] = places): Promise<string> {
  const times = paths.map(async (path) => {
    const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: 0 }));
    return Math.floor(mtimeMs);
  });
  return (await Promise.all(times)).join(' ');
}
