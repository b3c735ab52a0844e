import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { must, run } from '../command.ts';
import { exists } from '../disks.ts';
import { mountsBelow } from '../leftovers.ts';
import { withLock } from '../lock.ts';
import { lockPath } from '../names.ts';
import { lastLines } from './lastLines.ts';
import { during, say } from './progress.ts';

const cache = '/var/cache/minime-machines';
const keepUnusedMs = 24 * 3600_000;
const customize = join(import.meta.dirname, 'customize.sh');

/** What deployment would install is included: emulated, that would take longer than the rest of the suite. */
const packages = [
  ...['linux-image-amd64', 'tiny-initramfs', 'systemd', 'systemd-sysv', 'udev', 'dbus', 'kmod', 'procps'],
  ...['openssh-server', 'iproute2', 'iputils-ping', 'e2fsprogs', 'perl', 'apparmor'],
  ...['libvirt-daemon-system', 'libvirt-clients', 'qemu-system-x86', 'qemu-utils'],
  ...['nfs-kernel-server', 'nfs-common'],
  ...['corosync', 'pacemaker', 'pacemaker-cli-utils', 'sbd', 'fence-agents-sbd', 'resource-agents'],
  ...['corosync-qdevice', 'corosync-qnetd', 'nodejs', 'psmisc', 'xfsprogs'],
];
const sources = [
  'deb http://deb.debian.org/debian trixie main',
  'deb http://deb.debian.org/debian trixie-updates main',
  'deb http://deb.debian.org/debian-security trixie-security main',
];

export interface MachineImage {
  kernel: string;
  initrd: string;
  /** A raw ext4 file system. Never written to. */
  disk: string;
  kernelOptions?: readonly string[] | undefined;
}

/** What an image has on top of the usual one. */
export interface Variant {
  packages: readonly string[];
  /** Runs after customize.sh, in the same way. */
  hook: string;
  /** The files that the hook reads. */
  inputs: readonly string[];
  /** Runs in the new root once nothing is mounted there, and no file changes any more. */
  lastCommand: readonly string[];
  kernelOptions: readonly string[];
}

const imageIn = (folder: string): MachineImage => ({
  kernel: join(folder, 'vmlinuz'),
  initrd: join(folder, 'initrd'),
  disk: join(folder, 'disk.raw'),
});

/** The cached image for the current recipe. Builds it first if there is none, which needs the Debian archive. */
export async function ensureMachineImage(variant?: Variant): Promise<MachineImage> {
  const recipe = createHash('sha256').update(JSON.stringify([packages, sources]));
  for (const script of [customize, join(import.meta.dirname, 'init.sh')])
    recipe.update(await readFile(script));
  if (variant !== undefined) {
    recipe.update(JSON.stringify([variant.packages, variant.lastCommand]));
    for (const file of [variant.hook, ...variant.inputs]) recipe.update(await readFile(file));
  }
  const folder = join(cache, recipe.digest('hex').slice(0, 12));
  const waiting = (): void => say('Another process is building the image.');
  const ensure = async (): Promise<void> => {
    if (!(await exists(folder))) await build(folder, variant);
    await utimes(folder, new Date(), new Date());
    await removeUnused();
  };
  await during(
    'the image of the machines is there',
    () => withLock(lockPath('machines-image'), waiting, ensure),
    () => lastLines(`${folder}.log`, 1),
  );
  return { ...imageIn(folder), kernelOptions: variant?.kernelOptions };
}

async function build(folder: string, variant: Variant | undefined): Promise<void> {
  const building = `${folder}.building`;
  const root = join(building, 'root');
  const log = `${folder}.log`;
  await removeTree(building);
  await mkdir(building, { recursive: true });
  say('Building the image from the Debian archive, only the first time.');
  const { exitCode, stderr } = await run(
    [
      ...['mmdebstrap', '--mode=root', '--variant=minbase', `--include=${packages.join(',')}`],
      ...['doc', 'man', 'locale'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
      ...['--verbose', `--logfile=${log}`, `--customize-hook=${customize}`],
      ...(variant ? [`--include=${variant.packages.join(',')}`, `--customize-hook=${variant.hook}`] : []),
      ...['trixie', root, '-'],
    ],
    // The new root has no libfaketime.
    { stdin: `${sources.join('\n')}\n`, env: { ...process.env, LD_PRELOAD: '', MACHINES_OUT: building } },
  );
  if (exitCode !== 0) {
    await removeTree(building);
    throw new Error(`The image could not be built. From ${log}:\n${lastLines(log, 20)}\n${stderr}`);
  }
  if (variant !== undefined) await must(['env', 'LD_PRELOAD=', 'chroot', root, ...variant.lastCommand]);
  // A test boot needs 2 GiB free. The file is sparse. What mkfs leaves for later, each machine would have to do.
  const complete = ['-E', 'lazy_itable_init=0,lazy_journal_init=0'];
  await must(['mkfs.ext4', '-q', ...complete, '-d', root, imageIn(building).disk, '6G']);
  await removeTree(root);
  await rename(building, folder);
}

/** Another checkout on this machine may have another recipe, so an image stays for a day. */
async function removeUnused(): Promise<void> {
  for (const name of await readdir(cache)) {
    const path = join(cache, name);
    if (Date.now() - (await stat(path)).mtimeMs > keepUnusedMs) await removeTree(path);
  }
}

/** A killed build leaves /proc and /dev mounted in its root. Their content must not be removed. */
async function removeTree(path: string): Promise<void> {
  for (const mount of await mountsBelow(path)) await must(['umount', mount]);
  await rm(path, { recursive: true, force: true });
}
