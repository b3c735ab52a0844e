import { chmod, mkdir, stat, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { libvirtPaths } from '../../../../adapters/linux/libvirt/paths.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { readIfExists } from '../../../../util/filesIfThere.ts';

const socketUnit = 'minime-restore-points.socket';
const deployedUnits = '/etc/systemd/system';
/** systemd prefers the folder above, so a later deployment replaces these units. */
const ownUnits = '/usr/local/lib/systemd/system';
const timeoutMs = 60_000;

/**
 * Makes systemd listen on the socket through which VMs read restore points. Deployment installs its units. A host
 * without a cluster gets them here, and keeps them: a VM needs its disks after a reboot too.
 */
export async function startSocket(runner: Runner, socket: string): Promise<void> {
  try {
    if ((await isMissing(join(deployedUnits, socketUnit))) && (await installUnits(socket)))
      await runner.must(['systemctl', 'daemon-reload'], { timeoutMs });
    // systemd does not notice that the socket of an active unit was deleted.
    const action = (await isMissing(socket)) ? 'restart' : 'start';
    await runner.must(['systemctl', action, socketUnit], { timeoutMs });
  } catch (error) {
    throw notServed(toErrorInfo(error).message);
  }
}

/** True if that changed a unit. */
async function installUnits(socket: string): Promise<boolean> {
  const wanted = join(ownUnits, 'sockets.target.wants');
  await mkdir(wanted, { recursive: true, mode: 0o755 });
  let isChanged = false;
  const program = [process.execPath, resolve(process.argv[1] ?? '')];
  for (const [name, text] of Object.entries(unitsFor(socket, program))) {
    if ((await readIfExists(join(ownUnits, name))) === text) continue;
    await writeAtomically(join(ownUnits, name), text);
    await chmod(join(ownUnits, name), 0o644);
    isChanged = true;
  }
  await symlink(`../${socketUnit}`, join(wanted, socketUnit)).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
  });
  return isChanged;
}

/** The units of `resources/host/systemd`, which has the reasons for their settings, for a program that is elsewhere. */
export const unitsFor = (socket: string, program: readonly string[]): Record<string, string> => ({
  [socketUnit]: `[Unit]
Description=Minime: disks of restore points, for virtual machines that run from one

[Socket]
ListenStream=${socket}
Accept=yes
MaxConnections=256
TriggerLimitIntervalSec=0
SocketMode=0600
ExecStartPost=-/bin/chown --reference=${libvirtPaths.state} ${socket}

[Install]
WantedBy=sockets.target
`,
  'minime-restore-points@.service': `[Unit]
Description=Minime: a disk of a restore point, for a virtual machine that runs from it
CollectMode=inactive-or-failed
Before=minime-shutdown.service libvirt-guests.service virt-guest-shutdown.target
After=network.target

[Service]
ExecStart=${program.map(quoted).join(' ')} backup serve-vm
StandardInput=socket
StandardOutput=socket
StandardError=journal
OOMScoreAdjust=-500
MemoryMax=2G
NoNewPrivileges=yes
CapabilityBoundingSet=~CAP_SYS_MODULE CAP_SYS_BOOT CAP_SYS_TIME CAP_SYS_PACCT CAP_WAKE_ALARM CAP_MAC_OVERRIDE
CapabilityBoundingSet=~CAP_SYS_ADMIN CAP_SYS_RAWIO CAP_MKNOD CAP_NET_ADMIN CAP_NET_RAW CAP_MAC_ADMIN CAP_SYSLOG
RestrictNamespaces=yes
RestrictRealtime=yes
LockPersonality=yes
SystemCallArchitectures=native
SyslogIdentifier=minime-restore-points
`,
});

/** One word of a command line: see systemd.service(5). */
const quoted = (word: string): string =>
  /^[\w./-]+$/.test(word) ? word : JSON.stringify(word).replace(/[%$]/g, '$&$&');

/** False if that cannot be found out. */
export const isMissing = (path: string): Promise<boolean> =>
  stat(path).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT' || code === 'ENOTDIR',
  );

export const notServed = (why: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: 'This host cannot run a VM from a restore point.',
    cause: `${socketUnit}, through which VMs read restore points, does not work here: ${why}`,
    remedy: `See "systemctl status ${socketUnit}". Or restore the VM, and start it when its disks are complete.`,
  });
