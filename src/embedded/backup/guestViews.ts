import { randomBytes } from 'node:crypto';
import { MinimeError } from '../../contract/errors.ts';
import { blockBytes, blockCount } from '../../host/backup/images/blocks.ts';
import { RawImage } from '../../host/backup/images/rawImage.ts';
import { mustNotDelayFailover } from '../../host/backup/sources/guards.ts';
import { excludedDisk, noDisks } from '../../host/backup/sources/leftOut.ts';
import { hypervisorVms } from '../../host/backup/sources/libvirt/definition.ts';
import type { BackupSource, DiskView } from '../../host/backup/sources/source.ts';
import type { Host } from '../../host/host.ts';
import type { ClusterParts } from '../clusterParts.ts';
import type { Boot, Guest } from '../world/boot.ts';
import { dataOf } from './plainImages.ts';

const lookMs = 2000;

/**
 * The disks of embedded guests as they are at one moment, with their changes since the last one, like QEMU
 * tracks them.
 */
export const embeddedSource = (host: Host, cluster: ClusterParts, boot: Boot): BackupSource => ({
  ...hypervisorVms(host.hypervisor),
  snapshot: async (vm, { last, excluded, repositoryId }) => {
    const disk = (await host.hypervisor.vms()).find(({ uuid }) => uuid === vm.uuid)?.spec.disks[0];
    const guest = disk?.source?.kind === 'file' ? cluster.guests.on(disk.source.path, boot.host) : undefined;
    if (disk === undefined || guest === undefined)
      throw new MinimeError({ kind: 'storage', message: `The disk of ${vm.name} is not there.` });
    cluster.host(boot.host).dataDisk?.mustAllow('read', cluster.at(guest.disk, boot.host));
    if (excluded.includes(disk.target)) throw noDisks([excludedDisk(disk.target)]);
    if (!boot.instances.has(vm.uuid) && cluster.guests.isLocked(guest.disk, boot.host, host.clock.elapsed()))
      throw new MinimeError({
        kind: 'conflict',
        message: `Another process has locked the disk of ${vm.name}.`,
      });
    const mustContinue = jobGuard(boot, guest);
    const checkpoint = `embedded-${repositoryId}-${randomBytes(4).toString('hex')}`;
    guest.bitmaps ??= new Map();
    const { bitmaps } = guest;
    // Also what the guest writes while its disk is read.
    const changed = bitmaps.get(last ?? '');
    bitmaps.set(checkpoint, new Set());
    const content = await contentOf(cluster.at(guest.disk, boot.host));
    return {
      disks: [{ target: disk.target }],
      leftOut: [],
      incremental: new Set(changed === undefined ? [] : [disk.target]),
      ...(changed === undefined && last !== null ? { doubt: 'the changes since then are not known' } : {}),
      checkpoint,
      tracked: new Map([[disk.target, guest.disk]]),
      consistent: vm.state !== 'running' || guest.agentAfterMs !== null,
      open: async (_target, what) =>
        viewOf(content, (block) =>
          what === 'changes' ? changed?.has(block) === true : content.blocks.has(block),
        ),
      watch: async (_lastProgress, signal) => {
        for (;;) {
          const instance = boot.instances.get(vm.uuid);
          if (instance !== undefined) instance.backedUpAt = cluster.options.clock.elapsed();
          await host.clock.sleep(lookMs, signal);
          mustContinue();
          await mustNotDelayFailover(host);
        }
      },
      explain: (error) => Promise.reject(error as Error),
      confirm: async () => mustContinue(),
      end: async () => undefined,
      release: async (hasPoint) => void bitmaps.delete(hasPoint ? (last ?? '') : checkpoint),
    };
  },
});

/** Returns a check that throws once the backup that begins now has been ended, as libvirt's would have been. */
function jobGuard(boot: Boot, guest: Guest): () => void {
  const instance = boot.instances.get(guest.uuid);
  const migrations = instance?.migrations;
  const runs = guest.runs.length;
  const ended = (kind: 'busy' | 'conflict', what: string): MinimeError =>
    new MinimeError({
      kind,
      message: `${guest.name} ${what} during its backup, so there is no new restore point.`,
      remedy: 'Run the backup again, on the host where the VM is now.',
    });
  return () => {
    if (instance === undefined) {
      if (boot.instances.has(guest.uuid) || guest.runs.length > runs) throw ended('busy', 'was started');
    } else if (instance.migrations !== migrations) throw ended('busy', 'began to migrate');
    else if (boot.instances.get(guest.uuid) !== instance) throw ended('conflict', 'stopped');
  };
}

interface Content {
  size: number;
  /** Only blocks that are not zeros. */
  blocks: ReadonlyMap<number, Buffer>;
}

async function contentOf(path: string): Promise<Content> {
  const image = await RawImage.open(path, 'r');
  try {
    const blocks = new Map<number, Buffer>();
    for await (const { block, data } of dataOf(image)) blocks.set(block, Buffer.from(data));
    return { size: image.size, blocks };
  } finally {
    await image.close();
  }
}

const viewOf = ({ size, blocks }: Content, isWanted: (block: number) => boolean): DiskView => ({
  size,
  read: async (offset, length) => {
    const data = Buffer.alloc(length);
    for (let done = 0; done < length; done += blockBytes)
      blocks.get((offset + done) / blockBytes)?.copy(data, done);
    return data;
  },
  extents: async (offset, length) =>
    Array.from({ length: blockCount(length) }, (_, index) => ({
      length: blockBytes,
      wanted: isWanted(offset / blockBytes + index),
    })),
  close: async () => undefined,
  destroy: () => undefined,
});
