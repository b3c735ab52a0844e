import { noteCpu } from '../../../cluster/load/cpuSamples.ts';
import { nextSample, readSample, writeSample } from '../../../cluster/load/usage.ts';
import { movedOrNone } from '../../../cluster/quorum-disk/movedVms.ts';
import { type RunRecord, readRunRecord, writeRunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey, WritableDisk } from '../../../cluster/quorum-disk/signedFile.ts';
import { hasFlag } from '../../../cluster/run-files/flags.ts';
import { unfinishedStarts } from '../../../cluster/run-files/starting.ts';
import { startWishes } from '../../../copies/order.ts';
import type { Host } from '../../../host.ts';
import type { VmRecord } from '../../../ports/hypervisor.ts';
import { isOutdatedOnKvm } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { wantedOn } from '../../../wanted/wanted.ts';
import { PortabilityReader } from '../../portability/reader.ts';
import { splitMoved } from '../moved.ts';
import { hasChanged, wantedOf } from './running.ts';

/**
 * Records on this host's quorum disk which VMs should run. Between a boot and the rejoin, the record keeps
 * the VMs that must still be started. If the record is damaged then, it stays so: the rejoin reports that
 * nobody knows these VMs. Does nothing while the host shuts down: VMs that stop then should still run later.
 * Resolves with the record that the disk has now. The caller must hold the sync lock.
 */
export async function noteRunning(
  host: Host,
  disk: WritableDisk,
  vms: readonly VmRecord[],
): Promise<RunRecord | undefined> {
  const found = await readRunRecord(disk);
  const before = found.state === 'good' ? found.value : undefined;
  if (await hasFlag(host, 'shutting-down')) return before;
  const rejoined = await hasFlag(host, 'rejoined');
  if (!rejoined && found.state !== 'good' && found.state !== 'missing') return undefined;
  const present = await presentRecord(host, disk, vms, before);
  const after = rejoined ? present : withLastBoot(before, present);
  if (!hasChanged(before, after)) return before;
  await writeRunRecord(disk, after);
  return after;
}

/**
 * Keeps the VMs of the last boot, which must still be started, and adds those that other hosts have started
 * here since.
 */
function withLastBoot(before: RunRecord | undefined, present: RunRecord): RunRecord {
  if (before === undefined || before.bootId === present.bootId) return present;
  const known = new Set(before.vms.map(({ uuid }) => uuid));
  return { ...before, vms: [...before.vms, ...present.vms.filter(({ uuid }) => !known.has(uuid))] };
}

/**
 * Returns the run record as it should be now, without writing it. Rejects with `unreachable` while the
 * hypervisor does not answer.
 */
export async function presentRecord(
  host: Host,
  disk: DiskKey,
  vms: readonly VmRecord[],
  before: RunRecord | undefined,
): Promise<RunRecord> {
  const now = host.clock.now();
  const usage = nextSample(await readSample(host.paths.run), await host.hypervisor.usage(), now);
  // The record matters more than these figures, and this host may have no room for its own files.
  await Promise.all([writeSample(host.paths.run, usage), noteCpu(host)]).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot record the CPU use of this host and its VMs'),
  );
  const { bootId, bootedAt } = await host.machine.identity();
  const portability = await new PortabilityReader(host).view();
  const moved = await movedOrNone(disk);
  // A VM is stale here if it has moved away, and only a leftover definition remains.
  const { stale } = splitMoved(vms, moved);
  const running = vms.filter(({ state }) => state === 'running').map(({ uuid }) => uuid);
  // These VMs stay wanted although they may look shut down: their start is in progress or was given up, their
  // move is not confirmed yet, or an order wishes to start them again.
  const unfinished = await unfinishedStarts(host, new Set(running));
  for (const { uuid, state } of moved) if (state === 'leaving') unfinished.add(uuid);
  for (const uuid of await startWishes(host)) unfinished.add(uuid);
  const copies = await knownCopies(host);
  // VMs that were started while the record could not be written count as recorded, because one may have
  // crashed since and should still run. We take only the starts of this boot: VMs of the last boot may have
  // failed over, which the rejoin finds out.
  const { missed } = await wantedOn(
    host,
    disk,
    before ? { state: 'good', value: before } : { state: 'missing' },
  );
  const unsaved = missed.filter(({ at }) => at > bootedAt).map(({ vm }) => vm);
  return {
    format: 1,
    bootId,
    at: now,
    // The stamp ties the record to the cluster's note about this disk, which shows when old data was put
    // back. A disk that was created anew is newer than the note about the old one.
    stamp: before?.stamp ?? Math.floor(now),
    vms: wantedOf({
      usage,
      portability,
      unfinished,
      vms: vms.filter((vm) => !stale.has(vm.uuid) && !isOutdatedOnKvm(copies, vm)),
      before: [...unsaved, ...(before?.vms ?? [])],
    }),
  };
}
