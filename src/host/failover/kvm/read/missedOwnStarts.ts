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
  // `missed` has the starts that only this host's list of VMs shows, and its run record does not.
  const vms = disk === undefined ? [] : (await wantedOn(host, disk, found)).missed.map(({ vm }) => vm);
  const unsaved = vms.map(({ uuid }) => uuid);
  if (unsaved.length === 0) return [];
  const copies = await knownCopies(host);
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
    // An outdated copy is not the VM, so it does not count. Without `copyMarks`, any copy may be the VM.
    return defined.filter(
      (uuid) =>
        copyMarks === undefined || standingOf(copies.get(uuid), kvmCopyId(copyMarks[uuid])) !== 'outdated',
    );
  });
  const definedElsewhere = [...others.answers.values()].flat();
  const leftDown = vms.flatMap(({ uuid, name }) =>
    definedElsewhere.includes(uuid) && !runningElsewhere.has(uuid) ? name : [],
  );
  if (leftDown.length > 0)
    notifyInBackground(host, {
      kind: 'vms-down',
      title: `VMs that ran on ${self} before its boot may be down: ${firstOf(leftDown, 100)}.`,
      lines: [
        'Their start was not saved on its quorum disk, and another host has them too. Start those that are off and should run.',
      ],
    });
  return unsaved.filter((uuid) => !definedElsewhere.includes(uuid));
}
