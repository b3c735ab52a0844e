import { noteOutage } from '../../cluster/history/note.ts';
import { systemDiskMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { diskTroubles, systemDiskFinding, systemDiskTrouble } from './systemDisk.ts';

/**
 * Records an event when the system disk of this host fills up or becomes read-only, and when that is over.
 * Notifies the admins once of each trouble. The first notification comes before the disk is full, because the
 * mail system of the host needs room on it too.
 */
export async function noteSystemDisk(host: Host): Promise<void> {
  const self = await nodeNameOf(host);
  const found = await systemDiskTrouble(host);
  // Each kind of trouble is an outage of its own in the history, and all but the one that was found are over.
  for (const trouble of diskTroubles) {
    const { severity, title, cause = '', remedy = '' } = systemDiskFinding(trouble, self);
    const { told, news } = await noteOutage(
      host,
      {
        kind: 'system-disk' as const,
        severity: severity === 'error' ? 'error' : 'warning',
        host: self,
        subject: trouble,
        text: title,
        details: [cause, remedy],
      },
      { over: trouble !== found },
    );
    // `told` resolves once the other hosts have the event. `news` is false if it was known already.
    await told;
    if (news && trouble === found) notifyInBackground(host, systemDiskMessage(title, [cause, remedy]));
  }
}
