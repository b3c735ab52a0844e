import { MinimeError } from '../../../contract/errors.ts';
import { isStuck, type Pause, pauseRemedy, pauseText } from '../../../contract/vm/vm.ts';
import { noteOutage } from '../../cluster/history/note.ts';
import { pausedMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/**
 * The reasons for a pause, grouped by the event that reports them. Full or failing storage pauses many VMs
 * one after the other, so they share one event. A guest that crashes meanwhile is news, and gets another
 * event.
 */
const causes: Readonly<Record<string, readonly Pause['reason'][]>> = {
  storage: ['no-space', 'io-error'],
  guest: ['fault'],
};

/**
 * Records an event when VMs of this host are paused although no one wanted that, and when it is over.
 * Notifies admins once for each cause.
 */
export async function notePaused(host: Host): Promise<void> {
  try {
    const self = await nodeNameOf(host);
    const vms = await host.hypervisor.vms();
    for (const [subject, reasons] of Object.entries(causes)) {
      const stuck = vms.flatMap(({ name, pause }) =>
        pause !== undefined && isStuck(pause) && reasons.includes(pause.reason)
          ? [`${name} is paused: ${pauseText[pause.reason]}. ${pauseRemedy[pause.reason]}`]
          : [],
      );
      const text = `${stuck.length === 1 ? '1 VM is paused' : `${stuck.length} VMs are paused`} on ${self}.`;
      const { told, news } = await noteOutage(
        host,
        { kind: 'vms-paused', severity: 'error', host: self, subject, text, details: stuck },
        { over: stuck.length === 0 },
      );
      // `told` resolves once the other hosts have the event. `news` is false if it was known already.
      await told;
      if (news && stuck.length > 0) notifyInBackground(host, pausedMessage(text, stuck));
    }
  } catch (error) {
    // The hypervisor does not answer, so the last event stays as it is.
    if (!(error instanceof MinimeError)) throw error;
    host.log.info({ error }, 'cannot check for paused VMs');
  }
}
