import { access, constants } from 'node:fs/promises';
import { platform } from 'node:os';
import { MinimeError } from '../../src/contract/errors.ts';
import { untilUnlocked } from '../support/apt.ts';
import { run } from './command.ts';

/** Programs and other files that the lab needs, with the Debian package that contains them. */
const programs: readonly (readonly [program: string, debianPackage: string])[] = [
  ['mmdebstrap', 'mmdebstrap'],
  // Contains the key that signs Debian 13. The first versions of the package in Debian 12 lack it.
  ['/usr/share/keyrings/debian-archive-trixie-stable.gpg', 'debian-archive-keyring'],
  ['systemd-nspawn', 'systemd-container'],
  ['qemu-img', 'qemu-utils'],
  ['apt-ftparchive', 'apt-utils'],
  ['nasm', 'nasm'],
  ['mkfs.ext4', 'e2fsprogs'],
  ['xfs_io', 'xfsprogs'],
  ['ip', 'iproute2'],
  ['nft', 'nftables'],
  ['ssh', 'openssh-client'],
  ['flock', 'util-linux'],
  ['losetup', 'mount'],
  ['ipmi_sim', 'openipmi'],
  ['ipmitool', 'ipmitool'],
  // For simulated ESXi hosts.
  ['busybox', 'busybox'],
  ['gcc', 'gcc'],
  ['/usr/include/stdio.h', 'libc6-dev'],
  ['openssl', 'openssl'],
  ['pgrep', 'procps'],
  ['qemu-system-x86_64', 'qemu-system-x86'],
  ['sshd', 'openssh-server'],
];

const systemPath = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

/** Why this machine cannot run a lab, whatever is installed. Undefined if it can. */
export async function unsuitable(): Promise<string | undefined> {
  if (platform() !== 'linux') return 'The lab runs on Linux only.';
  if (process.getuid?.() !== 0)
    return 'The lab needs root: it makes containers, loop devices and network interfaces.';
  if (!(await isThere('/dev/loop-control')))
    return 'The lab needs loop devices, and there is no /dev/loop-control.';
  return undefined;
}

/** Debian packages that the lab needs but that are not installed. */
export async function missingPackages(): Promise<string[]> {
  const missing = new Set<string>();
  for (const [program, debianPackage] of programs) {
    const places = program.startsWith('/') ? [program] : systemPath.map((folder) => `${folder}/${program}`);
    const found = await Promise.all(places.map(isThere));
    if (!found.includes(true)) missing.add(debianPackage);
  }
  return [...missing];
}

/**
 * Installs what is missing, as root on a machine with apt-get. Returns the packages that are still missing:
 * if there are none, a lab can be brought up.
 */
export async function installPrerequisites(onProgress: (message: string) => void): Promise<string[]> {
  const missing = await missingPackages();
  if (missing.length === 0) return [];
  if (process.getuid?.() !== 0 || !(await isThere('/usr/bin/apt-get'))) return missing;
  onProgress(`Installing ${missing.join(', ')}.`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C.UTF-8' };
  const aptGet = (...args: string[]) =>
    untilUnlocked(
      async () => {
        const { exitCode, stdout, stderr } = await run(['apt-get', '--quiet', ...args], { env });
        return { code: exitCode, output: stdout + stderr };
      },
      () => onProgress('Waiting for another apt to end.'),
    );
  const install = () => aptGet('install', '--yes', '--no-install-recommends', ...missing);
  // The package lists may be missing or old. Fetching them takes time, so do it only now.
  if ((await install()).code !== 0) {
    await aptGet('update');
    const { code, output } = await install();
    if (code !== 0) {
      throw new MinimeError({
        kind: 'tool-failed',
        message: `${missing.join(', ')} could not be installed.`,
        details: output.slice(-4000),
      });
    }
  }
  return await missingPackages();
}

/** Throws `unsupported` or `not-permitted`, with a remedy, unless a lab can run here. */
export async function requirePrerequisites(): Promise<void> {
  const reason = await unsuitable();
  if (reason !== undefined) throw new MinimeError({ kind: 'not-permitted', message: reason });
  const missing = await missingPackages();
  if (missing.length === 0) return;
  throw new MinimeError({
    kind: 'unsupported',
    message: `The lab needs packages that are not installed: ${missing.join(', ')}.`,
    remedy: `apt-get install ${missing.join(' ')}`,
  });
}

async function isThere(path: string): Promise<boolean> {
  try {
    await access(path, constants.F_OK);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}
