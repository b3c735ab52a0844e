import type { WantedVm } from '../../../../contract/host-api/survey.ts';
import { noteCpu } from '../../../cluster/load/cpuSamples.ts';
import { nextSample, readSample, type UsageSample, writeSample } from '../../../cluster/load/usage.ts';
import { type MovedVm, movedOrNone } from '../../../cluster/quorum-disk/movedVms.ts';
import {
  type FoundRecord,
  type RunRecord,
  readRunRecord,
  writeRunRecord,
} from '../../../cluster/quorum-disk/runRecord.ts';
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
 * Updates the run record on this host's quorum disk from `vms`, which are all VMs of the hypervisor. Resolves
 * with the record that the disk has afterwards, or undefined if it has no valid record. The caller must hold
 * the sync lock.
 *
 * There are two special times:
 * - Between a boot and the rejoin, the record keeps the VMs of the last boot, which must still be started. A
 *   damaged record is not replaced then, so that the rejoin can report that these VMs are unknown.
 * - While the host shuts down, the record is not changed, because VMs that stop then should run again later.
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
  const isDamaged = found.state !== 'good' && found.state !== 'missing';
  if (!rejoined && isDamaged) return undefined;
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
export function withLastBoot(before: RunRecord | undefined, present: RunRecord): RunRecord {
  if (before === undefined || before.bootId === present.bootId) return present;
  const recorded = new Set(before.vms.map(({ uuid }) => uuid));
  return { ...before, vms: [...before.vms, ...present.vms.filter(({ uuid }) => !recorded.has(uuid))] };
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
  const usage = await sampleUsage(host, now);
  const { bootId, bootedAt } = await host.machine.identity();
  const portability = await new PortabilityReader(host).view();
  const moved = await movedOrNone(disk);
  // A VM is stale here if it has moved away, and only a leftover definition remains.
  const { stale } = splitMoved(vms, moved);
  const unfinished = await unfinishedVms(host, vms, moved);
  const copies = await knownCopies(host);
  const unsaved = await missedStartsOfThisBoot(host, disk, before, bootedAt);
  return {
    format: 1,
    bootId,
    at: now,
    // The stamp ties the record to a note about this disk in the CIB, which reveals when old data was put
    // back. A first record gets the present time, so that a new disk is not older than the note about the
    // disk that it replaces.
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

/** Measures the memory and CPU use of the VMs, and stores the sample for the next measurement. */
async function sampleUsage(host: Host, now: number): Promise<UsageSample> {
  const usage = nextSample(await readSample(host.paths.run), await host.hypervisor.usage(), now);
  // The run record must be written even if this host has no room to store the sample.
  await Promise.all([writeSample(host.paths.run, usage), noteCpu(host)]).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot record the CPU use of this host and its VMs'),
  );
  return usage;
}

/**
 * Returns the UUIDs of the VMs that stay wanted although they may look shut down: their start is in progress
 * or was given up, their move is not confirmed yet, or an order wishes to start them again.
 */
async function unfinishedVms(
  host: Host,
  vms: readonly VmRecord[],
  moved: readonly MovedVm[],
): Promise<Set<string>> {
  const running = vms.filter(({ state }) => state === 'running').map(({ uuid }) => uuid);
  const unfinished = await unfinishedStarts(host, new Set(running));
  for (const { uuid, state } of moved) if (state === 'leaving') unfinished.add(uuid);
  for (const uuid of await startWishes(host)) unfinished.add(uuid);
  return unfinished;
}

/**
 * Returns the VMs that were started while the run record could not be written. They count as recorded,
 * because such a VM may have crashed since and should still run. Starts of an earlier boot are left out:
 * those VMs may have failed over, which the rejoin finds out.
 */
async function missedStartsOfThisBoot(
  host: Host,
  disk: DiskKey,
  record: RunRecord | undefined,
  bootedAt: number,
): Promise<WantedVm[]> {
  const found: FoundRecord = record ? { state: 'good', value: record } : { state: 'missing' };
  const { missed } = await wantedOn(host, disk, found);
  return missed.filter(({ at }) => at > bootedAt).map(({ vm }) => vm);
}
