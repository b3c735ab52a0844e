import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitUntil } from '../../support/progress.ts';
import { localDirectory } from '../guestXml.ts';
import { rootDirectory } from '../names.ts';
import type { ReplicaSite } from '../replicas/replicaSite.ts';

/* What the tests of pauses, power cuts and survivors do with a site that shares no storage. */

/** The guest's loop runs at each tick of the PC's timer. */
const ticksPerSecond = 18;

const pathOn = ({ lab }: ReplicaSite, host: string, file: string): string =>
  rootDirectory(lab.name, host) + file;

/** Adds a running guest with a replica on `peer`. It needs `graceS` seconds to shut down. */
export async function addReplicated(site: ReplicaSite, host: string, name: string, peer: string, graceS = 0) {
  if (graceS > 0) {
    const source = readFileSync(join(import.meta.dirname, '../image/guest.asm'), 'utf8')
      .replace('    jnz off\n', '    jz .stay\n    dec word [grace]\n    jz off\n.stay:\n')
      .replace('drive: db 0', `drive: db 0\ngrace: dw ${ticksPerSecond * graceS}`);
    writeFileSync(pathOn(site, host, `/root/${name}.asm`), source);
    execFileSync('nasm', [
      '-o',
      pathOn(site, host, `/root/${name}.bin`),
      pathOn(site, host, `/root/${name}.asm`),
    ]);
    const disk = `${localDirectory}/${name}.qcow2`;
    await site.sh(
      host,
      `qemu-img convert -f raw -O qcow2 /root/${name}.bin ${disk}; qemu-img resize -q ${disk} 64M`,
    );
  }
  await site.lab.addVm(host, { name, disk: 'local', memoryMiB: 32 });
  await site.sh(
    host,
    `virsh start ${name}; for try in 1 2 3 4 5; do vmcl replica add ${name} --to ${peer} && exit; sleep 2; done; exit 1`,
  );
  await site.untilReplicated(host, name);
}

/** The number of the guest's last record, which it raises every second. The host may be off. */
export function lastTick(site: ReplicaSite, host: string, vm: string): number {
  const scratch = mkdtempSync(join(tmpdir(), 'minime-ticks-'));
  try {
    const disk = pathOn(site, host, `${localDirectory}/${vm}.qcow2`);
    execFileSync('qemu-img', ['dd', '-U', `if=${disk}`, `of=${scratch}/raw`, 'bs=1M', 'count=4']);
    const ticks = readFileSync(`${scratch}/raw`)
      .toString('latin1', 1024)
      .matchAll(/tick=(\d+) boot=/g);
    return Math.max(0, ...[...ticks].map(([, number]) => Number(number)));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** The VMs that run on each of these hosts, as in "db web". */
export const running = (site: ReplicaSite, hosts = site.hosts): Promise<string[]> =>
  Promise.all(
    hosts.map((host) => site.sh(host, 'virsh list --state-running --name | sort | xargs').catch(() => 'off')),
  );

export async function untilRunning(site: ReplicaSite, wanted: Record<string, string>): Promise<void> {
  let seen: string[] = [];
  const holds = async (): Promise<boolean> => {
    seen = await running(site, Object.keys(wanted));
    return seen.join() === Object.values(wanted).join();
  };
  await waitUntil(`these run: ${JSON.stringify(wanted)}`, holds, { state: () => seen.join(), timerS: 60 });
}

export const bootIds = (site: ReplicaSite, hosts = site.hosts): Promise<string[]> =>
  Promise.all(hosts.map((host) => site.sh(host, 'cat /proc/sys/kernel/random/boot_id').catch(() => 'off')));

/** Resolves with the machines in the order in which they went off. A host that is reset boots again, and never does. */
export async function untilOff({ lab }: ReplicaSite, machines: readonly string[]): Promise<string[]> {
  const off: string[] = [];
  const areOff = async (): Promise<boolean> => {
    for (const name of machines) if (!off.includes(name) && !(await lab.isPowered(name))) off.push(name);
    return off.length === machines.length;
  };
  await waitUntil(`${machines.join(', ')} are off`, areOff, { state: () => off.join(), timerS: 60 });
  return off;
}

export async function switchOn({ lab }: ReplicaSite, machines: readonly string[]): Promise<void> {
  await lab.kill(...machines);
  await Promise.all(machines.map((name) => lab.boot(name)));
}

/** Writes the journals of all machines to test-results, also those of machines that are off. */
export function saveJournals(site: ReplicaSite, name: string, since: number): void {
  mkdirSync('test-results', { recursive: true });
  for (const { name: host } of site.lab.hosts) {
    const argv = ['-D', pathOn(site, host, '/var/log/journal'), `--since=@${Math.floor(since / 1000)}`];
    writeFileSync(
      `test-results/${name}-${host}.log`,
      execFileSync('journalctl', argv, { maxBuffer: 2 ** 28 }),
    );
  }
}
