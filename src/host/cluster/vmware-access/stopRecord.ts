import { join } from 'node:path';
import { z } from 'zod';
import {
  type StopAnswer,
  type StopPart,
  type StoppedHost,
  type StopRecord,
  stopPartSchema,
  stopRecordSchema,
} from '../../../contract/host-api/vmwareSiteStop.ts';
import { hourMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';
import { makeFolder } from '../quorum-disk/room.ts';
import { readSigned } from '../quorum-disk/signedFile.ts';
import { readSiteStop } from '../run-files/siteStop.ts';
import { StatusFile } from '../run-files/statusFile.ts';
import { journalFile, localCopy, localCopyFolder } from './lastState.ts';

/*
 * A stop of the site cannot use the keeper's journal: there may be no keeper, and no quorum. So each Linux
 * host records on its system disk which VMs it has seen running, and the next keeper asks for these records.
 */

export const stopRecordFile = '_stop.json';
const recordPath = (host: Host): string => join(localCopyFolder(host), stopRecordFile);

export const readStopRecord = (host: Host): Promise<StopRecord | undefined> =>
  readJsonIfExists(recordPath(host), stopRecordSchema);

export async function writeStopRecord(host: Host, record: StopRecord): Promise<void> {
  // A host that has just joined has no copy of the keeper's files yet.
  await makeFolder(localCopyFolder(host));
  await writeStored(recordPath(host), stopRecordSchema, record);
}

const partName = 'vmware-stop.json';

export const stopPartFile = (host: Host): StatusFile<StopPart> => new StatusFile(host, partName);

export const readStopPart = (host: Host): Promise<StopPart | undefined> =>
  readJsonIfExists(join(host.paths.run, partName), stopPartSchema);

export async function answerSiteStop(host: Host): Promise<StopAnswer> {
  const [order, record, part, { dmiUuid }] = await Promise.all([
    readSiteStop(host),
    readStopRecord(host),
    readStopPart(host),
    host.machine.identity(),
  ]);
  return { isStopping: order?.isOrdered === true, machine: dmiUuid, record, part };
}

const journalAgeSchema = z.object({ stamp: z.number().optional(), siteStops: z.number().optional() });
type JournalAge = z.infer<typeof journalAgeSchema>;

/** Tells how far this host's copy of the journal has come. */
export async function localJournalAge(host: Host): Promise<JournalAge> {
  const found = await readSigned(await localCopy(host), journalFile, 'vmware', journalAgeSchema);
  return found.state === 'good' ? found.value : {};
}

/** The clocks of the Linux hosts may differ by this much. */
const clockErrorMs = hourMs;

/**
 * False once a keeper has dealt with this stop, or has worked long after it without knowing of it. Admins may
 * have shut its VMs down since. Pure.
 */
export const isDue = (record: StopRecord, { siteStops = 0, stamp = 0 }: JournalAge): boolean =>
  record.round >= siteStops && stamp < record.stamp + clockErrorMs;

/** Returns what two records say together. All but `vms` is as in `own`, unless that is outdated. Pure. */
export function joinRecords(own: StopRecord, other: StopRecord): StopRecord {
  if (own.round > other.round) return own;
  const hosts = new Map(own.round < other.round ? [] : own.hosts.map((each) => [each.name, each]));
  for (const seen of other.hosts) {
    const before = hosts.get(seen.name) ?? { ...seen, endedAt: undefined };
    hosts.set(seen.name, { ...before, vms: joinVms(before, seen) });
  }
  return { ...own, round: other.round, hosts: [...hosts.values()] };
}

function joinVms(one: StoppedHost, other: StoppedHost): StoppedHost['vms'] {
  const vms = new Map(one.vms.map((vm) => [vm.vmx, vm]));
  for (const vm of other.vms) if (vms.get(vm.vmx)?.hasTools !== true) vms.set(vm.vmx, vm);
  return [...vms.values()];
}
