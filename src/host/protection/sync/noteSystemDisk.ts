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
  const currentTrouble = await systemDiskTrouble(host);
  // The history tracks each kind of trouble as a separate outage. The current trouble, if there is any,
  // begins or continues its outage. The outages of the other kinds are over.
  for (const trouble of diskTroubles) {
    const { severity, title, cause = '', remedy = '' } = systemDiskFinding(trouble, self);
    const { told: sentToOtherHosts, news: isNew } = await noteOutage(
      host,
      {
        kind: 'system-disk' as const,
        severity: severity === 'error' ? 'error' : 'warning',
        host: self,
        subject: trouble,
        text: title,
        details: [cause, remedy],
      },
      { over: trouble !== currentTrouble },
    );
    await sentToOtherHosts;
    if (isNew && trouble === currentTrouble)
      notifyInBackground(host, systemDiskMessage(title, [cause, remedy]));
  }
}
