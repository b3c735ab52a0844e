import { disksFromPoints } from '../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { PullOptions } from '../../../ports/hypervisor.ts';
import { parseDomain } from './definitions/domainXml.ts';
import type { Virsh } from './virsh.ts';

const lookMs = 1000;

/** See `Hypervisor.pull`. Uses libvirt's block jobs, one disk after the other. */
export async function pullDisks(
  { virsh, clock }: { virsh: Virsh; clock: Clock },
  uuid: string,
  { signal, limit, onProgress }: PullOptions,
): Promise<void> {
  const targets = await disksToPull(virsh, uuid);
  for (const [index, target] of targets.entries()) {
    // A job that an earlier agent started is still running.
    if ((await blockJob(virsh, uuid, target)) === undefined)
      await virsh.run(['blockpull', uuid, target, '--bandwidth', String(limit)]);
    for (;;) {
      const job = await blockJob(virsh, uuid, target);
      if (job === undefined) break;
      if (job.type !== pullType) throw otherJob(target);
      onProgress((index + job.share) / targets.length);
      try {
        await clock.sleep(lookMs, signal);
      } catch (error) {
        await endPull(virsh, uuid, target);
        throw error;
      }
    }
  }
  const [left] = await disksToPull(virsh, uuid);
  if (left !== undefined) throw notPulled(left);
}

/** Ends the jobs of `pullDisks`: a VM cannot be migrated while one runs. */
export async function endPulls(virsh: Virsh, uuid: string): Promise<void> {
  for (const target of await disksToPull(virsh, uuid)) {
    if ((await blockJob(virsh, uuid, target))?.type === pullType) await endPull(virsh, uuid, target);
  }
}

const endPull = (virsh: Virsh, uuid: string, target: string): Promise<string> =>
  virsh.run(['blockjob', uuid, target, '--abort'], 30_000);

async function disksToPull(virsh: Virsh, uuid: string): Promise<string[]> {
  const xml = await virsh.run(['dumpxml', uuid, '--inactive']);
  if (!xml.includes('<backingStore')) return [];
  const { disks } = parseDomain(xml);
  return disksFromPoints(disks).map(({ target }) => target);
}

const pullType = 'Block Pull';

/** Undefined if there is none. */
async function blockJob(
  virsh: Virsh,
  uuid: string,
  target: string,
): Promise<{ type: string; share: number } | undefined> {
  const output = await virsh.run(['blockjob', uuid, target, '--raw']);
  const value = (name: string): string | undefined =>
    new RegExp(`^ ${name}=(.*)$`, 'm').exec(output)?.[1]?.trim();
  const type = value('type');
  if (type === undefined) return undefined;
  return { type, share: Number(value('cur') ?? 0) / Math.max(1, Number(value('end') ?? 0)) };
}

const otherJob = (target: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `libvirt is busy with the disk ${target} (a copy or a snapshot that is merged).`,
    remedy: 'It is tried again later.',
  });

const notPulled = (target: string): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `The disk ${target} could not be copied whole: it still needs the images that it was made from.`,
    cause:
      'Their storage or its own has failed, someone ended the copy, or the restore point is damaged (see "journalctl -t minime-restore-points").',
    remedy: 'Check both, and that there is room. It is tried again automatically.',
  });
