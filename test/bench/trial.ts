import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isTrialUuid } from '../../src/host/adapters/linux/libvirt/trial/mark.ts';
import { Lab } from '../lab/lab.ts';
import { installTrials, tryOn } from '../lab/trial/site.ts';
import { quantile } from './quantile.ts';

const host = 'n1';
const tried = 50;
const running = Array.from({ length: 10 }, (_, index) => `guest-${index}`);

/**
 * Memory of the QEMU process of the current trial start, in MB. Processes of the lab's hosts are visible on
 * this machine.
 */
async function memoryOfTrial(): Promise<number> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const sizes = await Promise.all(
    pids.map(async (pid) => {
      const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
      if (!command.split('\0').some(isTrialUuid)) return 0;
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
      return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) / 1000;
    }),
  );
  return Math.max(0, ...sizes);
}

/**
 * 50 trial starts, one after the other, on a host that runs ten other VMs. Each of those writes a record to
 * its disk every second.
 */
export async function trialBench(): Promise<object> {
  const lab = await Lab.fresh({ name: 'btrial', hosts: 1, onProgress: (line) => console.error(line) });
  try {
    await installTrials(lab);
    await lab.exec(host, ['apt-get', '--quiet', 'update']);
    await lab.exec(host, ['apt-get', 'install', '--quiet', '--yes', '--no-install-recommends', 'nodejs']);
    for (const name of running) {
      await lab.addVm(host, { name, bridge: 'vmbr0' });
      await lab.startVm(host, name);
    }
    await lab.addVm(host, { name: 'tried', bridge: 'vmbr0' });
    const xml = await lab.exec(host, ['virsh', 'dumpxml', 'tried', '--inactive', '--security-info']);
    // By then the guests have booted.
    await sleep(10_000);

    const before = await ticksOf(lab);
    let peak = 0;
    let isOver = false;
    const watching = (async () => {
      while (!isOver) {
        peak = Math.max(peak, await memoryOfTrial());
        await sleep(50);
      }
    })();
    const results = await tryOn(lab, host, Array<string>(tried).fill(xml)).finally(() => {
      isOver = true;
    });
    await watching;
    const after = await ticksOf(lab);
    const failed = results.filter(({ error, obstacles }) => error !== undefined || obstacles?.length !== 0);
    const times = results.map(({ ms }) => ms).sort((a, b) => a - b);
    return {
      bench: 'trial',
      vms: results.length,
      median_ms: quantile(times, 0.5),
      p95_ms: quantile(times, 0.95),
      peak_mb: Math.round(peak),
      failed: failed.length,
      // Records missing from the slowest guest, at one per second.
      guest_short_s: Math.round(Math.max(0, ...after.map((one, index) => shortOf(before[index], one)))),
    };
  } finally {
    await lab.down();
  }
}

interface Count {
  records: number;
  atS: number;
}

/** For each guest: how many records it has written, and when they were counted. */
const ticksOf = (lab: Lab): Promise<Count[]> =>
  Promise.all(
    running.map(async (name) => {
      const atS = performance.now() / 1000;
      return { records: (await lab.guests.records(name)).at(-1)?.tick ?? 0, atS };
    }),
  );

const shortOf = (before: Count | undefined, after: Count): number =>
  before === undefined ? 0 : after.atS - before.atS - (after.records - before.records);
