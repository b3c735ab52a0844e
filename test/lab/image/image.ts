import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MinimeError } from '../../../src/contract/errors.ts';
import { must, run } from '../command.ts';
import { exists } from '../disks.ts';
import { mountsBelow } from '../leftovers.ts';
import { withLock } from '../lock.ts';
import { cacheDirectory, labPassword, lockPath, type Release } from '../names.ts';
import { listLabs, readableState } from '../state.ts';

const suites: Record<Release, string> = { 12: 'bookworm', 13: 'trixie' };

/**
 * What a hypervisor host has before Minime is deployed: no cluster software and no Node. dma delivers mail.
 */
const basePackages = [
  ...['systemd', 'systemd-sysv', 'dbus', 'udev', 'kmod', 'procps', 'less', 'ca-certificates'],
  ...['openssh-server', 'sudo', 'iproute2', 'iptables', 'iputils-ping', 'e2fsprogs', 'dma'],
  ...['libvirt-daemon-system', 'libvirt-clients', 'qemu-system-x86', 'qemu-utils', 'ovmf'],
];

/**
 * Common tools and libraries. If anything in the repository depends on them, they are preinstalled on the
 * hosts. They are two thirds of what a deployment would install, and take a minute. A pattern, because their
 * names change with the release.
 */
const commonPackages =
  '^(bc|bzip2|gawk|media-types|pci[.]ids|xsltproc|python3.*|libpython3.*|libtimedate-perl|lib(c-?ares|lzo2-|net|openipmi|sensors|snmp|statgrab|uv)[0-9].*)$';

/**
 * Debian 12 has all fence agents in one package. Newer releases have one package each, and the repository
 * contains those that tests use.
 */
const fencePackages: Record<Release, readonly string[]> = {
  12: ['fence-agents'],
  13: ['fence-agents-sbd', 'fence-agents-ipmilan', 'fence-agents-virsh'],
};

/** The tool that Minime's backups are compared with. */
const otherBackups: Record<Release, readonly string[]> = { 12: ['virtnbdbackup'], 13: [] };

/** What a lab host can install with apt, without the dependencies. */
const repositoryPackages = (release: Release): string[] => [
  ...['corosync', 'pacemaker', 'pacemaker-cli-utils', 'pacemaker-resource-agents', 'sbd'],
  ...fencePackages[release],
  ...otherBackups[release],
  ...['ipmitool', 'resource-agents', 'nodejs', 'crmsh', 'chrony', 'nftables', 'jq', 'python3', 'watchdog'],
  ...['psmisc', 'xfsprogs', 'swtpm', 'swtpm-tools'],
  ...(release === '13' ? ['corosync-qdevice', 'corosync-qnetd', 'nut-client', 'nut-server'] : []),
];

export const mirror = 'http://deb.debian.org';
export const sources = (release: Release): string[] => {
  const suite = suites[release];
  return [
    `deb ${mirror}/debian ${suite} main`,
    `deb ${mirror}/debian ${suite}-updates main`,
    `deb ${mirror}/debian-security ${suite}-security main`,
  ];
};
const keepUnusedMs = 24 * 3600_000;
const scripts = ['customize.sh', 'guest.asm', 'guest-init.sh', 'cpu-figures.sh'];

export interface Image {
  /** Hash of the build recipe. That of a layer follows the key of its stock image, after a dot. */
  key: string;
  /** The bare root file system shared by the hosts. Never written to. */
  root: string;
  /** If `root` is only a layer: the root of the stock image. */
  below: readonly string[];
  /** The apt repository. */
  packages: string;
  /** Boot sector of the guests, and kernel and initial RAM disk for guests with UEFI firmware. */
  boot: string;
}

const stockKey = (key: string): string => key.split('.')[0] ?? key;

export function imageAt(key: string): Image {
  const own = join(cacheDirectory, key);
  const stock = join(cacheDirectory, stockKey(key));
  const below = own === stock ? [] : [`${stock}/root`];
  return { key, root: `${own}/root`, below, packages: `${own}/packages`, boot: `${stock}/boot` };
}

/** The image of an existing lab. Throws `not-found` if the cache was emptied. */
export async function cachedImage(key: string): Promise<Image> {
  const image = imageAt(key);
  if (await exists(image.root)) return image;
  throw new MinimeError({
    kind: 'not-found',
    message: `The image ${key} that this lab runs on is no longer in ${cacheDirectory}.`,
    remedy: 'Bring the lab down and up again.',
  });
}

/**
 * Returns the cached image for the current recipe. Builds it first if it does not exist, or if `fresh` asks
 * for current packages; that takes about a minute and needs the Debian archive. If several processes call
 * this at once, one builds and the others wait.
 */
export async function ensureImage(
  release: Release,
  onProgress: (message: string) => void,
  fresh = false,
): Promise<Image> {
  const image = imageAt(await recipeKey(release));
  if (!fresh && (await inUse(image))) return image;
  const waiting = (): void => onProgress('Waiting for another process that is building the image.');
  return await withLock(lockPath(`image-${release}`), waiting, async () => {
    if (!fresh && (await inUse(image))) return image;
    await build(release, image.key, onProgress);
    await prune();
    return image;
  });
}

async function recipeKey(release: Release): Promise<string> {
  const recipe = [basePackages, commonPackages, repositoryPackages(release), sources(release)];
  const hash = createHash('sha256').update(JSON.stringify(recipe));
  for (const script of scripts) hash.update(await readFile(join(import.meta.dirname, script)));
  return hash.digest('hex').slice(0, 12);
}

async function build(release: Release, key: string, onProgress: (message: string) => void): Promise<void> {
  const building = join(cacheDirectory, `${key}.building`);
  const log = join(cacheDirectory, `${key}.log`);
  await removeTree(building);
  await mkdir(building, { recursive: true });
  onProgress(
    `Building the image of Debian ${release} from the Debian archive (about two minutes, only the first time).`,
  );
  const result = await run(
    [
      'mmdebstrap',
      '--mode=root',
      '--verbose',
      '--variant=minbase',
      `--include=${basePackages.join(',')}`,
      // Also on the hosts. They live shorter than this machine's page cache, so waiting for the disk gains nothing.
      '--dpkgopt=force-unsafe-io',
      '--dpkgopt=path-exclude=/usr/share/doc/*',
      '--dpkgopt=path-exclude=/usr/share/man/*',
      '--dpkgopt=path-exclude=/usr/share/locale/*',
      `--customize-hook=${join(import.meta.dirname, 'customize.sh')}`,
      suites[release],
      `${building}/root`,
      '-',
    ],
    {
      stdin: `${sources(release).join('\n')}\n`,
      env: {
        ...process.env,
        LAB_OUT: building,
        LAB_COMMON: commonPackages,
        LAB_PACKAGES: repositoryPackages(release).join(' '),
        LAB_PASSWORD: labPassword,
      },
    },
  );
  await writeFile(log, result.stdout + result.stderr);
  if (result.exitCode !== 0) {
    await removeTree(building);
    throw new MinimeError({
      kind: 'tool-failed',
      message: `The image of Debian ${release} could not be built.`,
      remedy: `Check that ${mirror} is reachable; the whole output is in ${log}.`,
      details: result.stderr.split('\n').slice(-20).join('\n'),
    });
  }
  await rm(join(cacheDirectory, key), { recursive: true, force: true });
  await rename(building, join(cacheDirectory, key));
}

/**
 * False if the image does not exist. Otherwise updates its folder's time, so that it is not removed as
 * unused.
 */
export async function inUse(image: Image): Promise<boolean> {
  if (!(await exists(image.root))) return false;
  const now = new Date();
  await utimes(dirname(image.root), now, now);
  return true;
}

/**
 * Removes the images of earlier recipes and the remains of interrupted builds. Another checkout on this
 * machine may have other recipes, so an image is removed only if no lab uses it and no process has requested
 * it for a day.
 */
async function prune(): Promise<void> {
  const used = new Set<string>();
  for (const lab of await listLabs()) {
    const state = await readableState(lab);
    if (state !== undefined) used.add(stockKey(state.image));
  }
  for (const entry of await readdir(cacheDirectory)) {
    const path = join(cacheDirectory, entry);
    if (!used.has(stockKey(entry)) && (await isOld(path))) await removeTree(path);
  }
}

/** False if another process has removed it meanwhile. */
async function isOld(path: string): Promise<boolean> {
  try {
    return Date.now() - (await stat(path)).mtimeMs >= keepUnusedMs;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/**
 * A killed build leaves /proc and other file systems mounted in its root. Their content must not be removed.
 */
async function removeTree(path: string): Promise<void> {
  for (const mount of await mountsBelow(path)) await must(['umount', mount]);
  await rm(path, { recursive: true, force: true });
}
