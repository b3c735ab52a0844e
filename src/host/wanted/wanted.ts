/*
 * This file answers which VMs should run on a home host. The answer has two sources: the run record on the
 * home's quorum disk, and the home's list of VMs, which has the starts that could not be written to the
 * record. A reader of only one source would miss VMs. So lint refuses to read them directly outside this
 * folder, except in `protection/sync/run-record`, which writes them.
 */

import type { WantedVm } from '../../contract/host-api/survey.ts';
import type { ListedVm } from '../../contract/host-api/vmList.ts';
import { type FoundRecord, type RunRecord, readRunRecord } from '../cluster/quorum-disk/runRecord.ts';
import type { DiskKey } from '../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore } from '../cluster/quorum-disk/store.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { type MissedStart, missedStartsOf } from './rules.ts';
import { lastSeenVms, readVmList } from './vmLists.ts';

export interface Wanted {
  /** All VMs that should run. */
  vms: WantedVm[];
  /** The run record. Undefined if it is missing or cannot be trusted. */
  record: RunRecord | undefined;
  /** The starts that are in `vms`, and not in the record. */
  missed: MissedStart[];
}

/**
 * Returns the VMs that should run on the home of `disk`. Pass `found` if the run record has been read
 * already. Rejects only if the disk cannot be read at all.
 */
export async function wantedOn(host: Host, disk: DiskKey, found?: FoundRecord): Promise<Wanted> {
  const read = found ?? (await readRunRecord(disk));
  const record = read.state === 'good' ? read.value : undefined;
  const missed = await missedStarts(host, disk, record);
  return { vms: [...(record?.vms ?? []), ...missed.map(({ vm }) => vm)], record, missed };
}

/** A sync writes the list after the record, but never this much later. */
const sameSyncMs = 30_000;

/**
 * Returns the VMs that this host has started long after its run record was written, and that the record
 * lacks. Their starts were saved, but a host that went on alone has put an older mirror in its place.
 */
export async function lostOwnStarts(host: Host, found: FoundRecord): Promise<ListedVm[]> {
  if (found.state !== 'good') return [];
  const { at, vms } = found.value;
  const self = await nodeNameOf(host);
  const lost = (await readVmList(host, self).catch(() => []))
    .filter(({ wanted, unsaved, movedTo }) => wanted && unsaved === undefined && movedTo === undefined)
    .filter(({ uuid, since }) => since > at + sameSyncMs && !vms.some((vm) => vm.uuid === uuid));
  if (lost.length === 0) return [];
  const lastSeen = await lastSeenVms(host);
  return lost.filter(({ uuid }) => lastSeen.get(uuid)?.host === self);
}

/** Returns the starts that the home's list of VMs has, and its run record lacks. */
async function missedStarts(
  host: Host,
  disk: DiskKey,
  record: RunRecord | undefined,
): Promise<MissedStart[]> {
  const { home } = disk;
  // A failover must go on with the run record alone if this host's system disk has failed.
  const listed = await readVmList(host, home).catch((error: unknown) => {
    host.log.warn({ error }, `cannot read the list of the VMs of ${home}`);
    return [];
  });
  // A listed VM has `unsaved` if its start could not be written to the run record. Nearly always, the record
  // has missed nothing, and no other file need be read.
  if (listed.every(({ unsaved }) => unsaved === undefined)) return [];
  // If two hosts list a VM, its start counts only if the home's disk has a saved definition of it.
  // `missedStartsOf` applies that rule only to other hosts, so our own definitions need not be read.
  const isOwn = home === (await nodeNameOf(host));
  const saved = isOwn ? undefined : (await new DefinitionStore(disk).list()).map(({ uuid }) => uuid);
  return missedStartsOf({ home, record, listed, lastSeen: await lastSeenVms(host), saved });
}
