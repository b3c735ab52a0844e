import { firstOf } from '../../../../util/words.ts';
import { notifyInBackground } from '../../../cluster/notify/send.ts';
import { ownDisk } from '../../../cluster/quorum-disk/ownDisk.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { kvmCopyId, standingOf } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { poll } from '../../../store/voters.ts';
import { wantedOn } from '../../../wanted/wanted.ts';

/**
 * Returns the UUIDs of the VMs that the rejoin starts although `found`, this host's run record, has missed
 * their starts. A VM that another member has defined is left out, since it may have failed over. If such a VM
 * runs on no other member, the admins are notified.
 */
export async function missedOwnStarts(host: Host, found: FoundRecord): Promise<string[]> {
  const self = await nodeNameOf(host);
  const disk = await ownDisk(host);
  const vms = disk === undefined ? [] : (await wantedOn(host, disk, found)).missed.map(({ vm }) => vm);
  const unsaved = vms.map(({ uuid }) => uuid);
  if (unsaved.length === 0) return [];
  const record = await knownCopies(host);
  const runningElsewhere = new Set<string>();
  const others = await poll(host, 'members', async (name) => {
    if (name === self) return [];
    // A member whose hypervisor does not answer reports no `defined`, and counts as having all these VMs.
    const {
      defined = unsaved,
      copyMarks,
      running,
    } = await host.peers.call(name, 'survey', {}, { timeoutMs: 10_000 });
    for (const { uuid } of running) runningElsewhere.add(uuid);
    return defined.filter(
      (uuid) =>
        copyMarks === undefined || standingOf(record.get(uuid), kvmCopyId(copyMarks[uuid])) !== 'outdated',
    );
  });
  const elsewhere = [...others.answers.values()].flat();
  const left = vms.flatMap(({ uuid, name }) =>
    elsewhere.includes(uuid) && !runningElsewhere.has(uuid) ? name : [],
  );
  if (left.length > 0)
    notifyInBackground(host, {
      kind: 'vms-down',
      title: `VMs that ran on ${self} before its boot may be down: ${firstOf(left, 100)}.`,
      lines: [
        'Their start was not saved on its quorum disk, and another host has them too. Start those that are off and should run.',
      ],
    });
  return unsaved.filter((uuid) => !elsewhere.includes(uuid));
}
