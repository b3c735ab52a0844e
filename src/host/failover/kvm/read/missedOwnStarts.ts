import { firstOf } from '../../../../util/words.ts';
import { notifyInBackground } from '../../../cluster/notify/send.ts';
import { ownDisk } from '../../../cluster/quorum-disk/ownDisk.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { kvmCopyId, standingOf } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { poll } from '../../../store/voters.ts';
import { lostOwnStarts, wantedOn } from '../../../wanted/wanted.ts';
import { raiseAlarm } from '../../shared/alarm.ts';

/*
 * A host that cannot write its quorum disk still starts VMs. Its run record then misses these starts, but its
 * list of VMs has them. This file finds such VMs after a boot, so that the rejoin starts them too.
 */

const surveyTimeoutMs = 10_000;
/** A notification names at most this many VMs. */
const maxNamedVms = 100;

/**
 * Returns the UUIDs of the VMs that the rejoin must start although this host's `runRecord` has missed their
 * starts. A VM that another member has defined is left out, since it may have failed over. If such a VM runs
 * on no other member, the admins are notified.
 */
export async function missedOwnStarts(host: Host, runRecord: FoundRecord): Promise<string[]> {
  const self = await nodeNameOf(host);
  const disk = await ownDisk(host);
  if (disk === undefined) return [];
  const { missed } = await wantedOn(host, disk, runRecord);
  const missedVms = [...missed.map(({ vm }) => vm), ...(await lostOwnStarts(host, runRecord))];
  if (missedVms.length === 0) return [];
  const uuids = missedVms.map(({ uuid }) => uuid);
  const elsewhere = await askOtherMembers(host, self, uuids);
  const leftDown = missedVms.filter(
    ({ uuid }) => elsewhere.defined.has(uuid) && !elsewhere.running.has(uuid),
  );
  if (leftDown.length > 0) {
    const names = leftDown.map(({ name }) => name);
    notifyInBackground(host, {
      kind: 'vms-down',
      title: `VMs that ran on ${self} before its boot may be down: ${firstOf(names, maxNamedVms)}.`,
      lines: [
        'Their start was not saved on its quorum disk, and another host has them too. Start those that are off and should run.',
      ],
    });
    // The rejoin gives no all-clear unless the VMs of the alarm are seen running.
    await raiseAlarm(host, self, leftDown);
  }
  return uuids.filter((uuid) => !elsewhere.defined.has(uuid));
}

/**
 * Returns the UUIDs of the VMs that other members have defined, and of the VMs that they run. A member whose
 * hypervisor does not answer counts as having all of `missedUuids` defined.
 */
async function askOtherMembers(
  host: Host,
  self: string,
  missedUuids: readonly string[],
): Promise<{ defined: ReadonlySet<string>; running: ReadonlySet<string> }> {
  const copies = await knownCopies(host);
  const running = new Set<string>();
  const { answers } = await poll(host, 'members', async (name) => {
    if (name === self) return [];
    const survey = await host.peers.call(name, 'survey', {}, { timeoutMs: surveyTimeoutMs });
    for (const { uuid } of survey.running) running.add(uuid);
    const { defined = missedUuids, copyMarks } = survey;
    // An outdated copy is not the VM, so it does not count. The marks say which copies the member has. If it
    // reports no marks, any of its copies may be the VM.
    const isOutdated = (uuid: string): boolean =>
      copyMarks !== undefined && standingOf(copies.get(uuid), kvmCopyId(copyMarks[uuid])) === 'outdated';
    return defined.filter((uuid) => !isOutdated(uuid));
  });
  return { defined: new Set([...answers.values()].flat()), running };
}
