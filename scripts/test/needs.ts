import { existsSync } from 'node:fs';
import { sshdPackages } from '../../electron/console/ssh/testing/prerequisites.ts';
import { lackOfLts } from '../../test/e2e/newcomer/ltsNode.ts';
import { chromiumPackages, chromiumPath, headlessPath } from '../../test/e2e/prerequisites.ts';
import { lackOfWindows } from '../../test/e2e/windows/windowsNode.ts';
import { machinePackages } from '../../test/lab/machines/prerequisites.ts';
import { missingPackages, unsuitable } from '../../test/lab/prerequisites.ts';
import { cephPackages } from '../../test/lab/s3/starters.ts';
import { install, isDebian, notInstalled } from './debian.ts';
import type { Need } from './suites.ts';

const systemPackages = [
  ...['qemu-utils', 'xfsprogs', 'e2fsprogs', 'pacemaker-cli-utils', 'libvirt-clients', 'perl'],
  ...['openssh-client', 'procps', 'systemd', 'mount', 'python3', 'python3-apt', 'lsb-release', 'prometheus'],
  ...['python3-aiosmtpd', 'python3-boto3', 'openssl', 'age', 'zstd'],
  // For simulated ESXi hosts.
  ...['busybox', 'gcc', 'libc6-dev', 'nasm', 'openssh-server', 'qemu-system-x86', 'iputils-ping'],
  ...['dosfstools', 'mtools', 'fdisk', 'libxml2-utils'],
];

const findMissing: Record<Need, () => Promise<string[]>> = {
  system: () => notInstalled(systemPackages),
  sshd: () => notInstalled(sshdPackages),
  lab: missingPackages,
  chromium: () => notInstalled(chromiumPackages),
  // Reads the file systems in restore points.
  guestfish: () => notInstalled(['guestfish', 'qemu-utils', 'fdisk', 'kmod']),
  packagers: () => notInstalled(['squashfs-tools', 'desktop-file-utils', 'p7zip-full']),
  // The test fetches that Node itself. These give it a user, a terminal and a checkout.
  lts: () => notInstalled(['passwd', 'bsdutils', 'git', 'ca-certificates']),
  s3: () => notInstalled([...cephPackages, 'python3-boto3']),
  pyvmomi: () => notInstalled(['python3-pyvmomi']),
  machines: () => notInstalled(machinePackages),
  // VMware's simulator of its API, which Debian has only as a library.
  vcsim: () => notInstalled(['golang-go', 'golang-github-vmware-govmomi-dev']),
  windows: () => notInstalled(['wine', 'wine64']),
};

/** What this machine would have to be to meet the need. Undefined if it is. */
async function lackOf(need: Need): Promise<string | undefined> {
  const mayInstall = isDebian() && process.getuid?.() === 0;
  if (need === 'chromium') {
    const isThere = existsSync(chromiumPath) && existsSync(headlessPath);
    return mayInstall || isThere ? undefined : 'Chromium (install it, and set MINIME_CHROMIUM to its path)';
  }
  if (!mayInstall) return 'root on Debian (run the same command there; it installs what it needs)';
  if (need === 'windows') return lackOfWindows();
  if (need === 'packagers') return undefined;
  if (need === 'lts') return lackOfLts();
  // Tests with root mount disk images, as the lab does.
  return (await unsuitable()) === undefined ? undefined : 'loop devices (a VM, or a privileged container)';
}

/** Whether even root on Debian may be unable to meet it. */
export const isBeyondDebian = (need: Need): boolean => ['lts', 'windows'].includes(need);

/** What this machine lacks for these needs, in words that follow "needs". Undefined if nothing. */
export async function lacking(needs: readonly Need[]): Promise<string | undefined> {
  return (await Promise.all(needs.map(lackOf))).find((lack) => lack !== undefined);
}

/** Installs the packages for needs that this machine can meet. */
export async function provide(needs: readonly Need[]): Promise<void> {
  if (!isDebian() || process.getuid?.() !== 0) return;
  const missing = await Promise.all(needs.map((need) => findMissing[need]()));
  await install([...new Set(missing.flat())]);
}
