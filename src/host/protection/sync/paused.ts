import { MinimeError } from '../../../contract/errors.ts';
import { isStuck, type Pause, pauseRemedy, pauseText } from '../../../contract/vm/vm.ts';
import { noteOutage } from '../../cluster/history/note.ts';
import { pausedMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';

/**
 * The reasons for a pause, grouped by the event that reports them. Full or failing storage pauses many VMs
 * one after the other, so they share one event. A guest system that crashes meanwhile is a separate
 * problem, and gets its own event.
 */
const reasonsByCause: Readonly<Record<string, readonly Pause['reason'][]>> = {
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
    for (const [subject, reasons] of Object.entries(reasonsByCause)) {
      const stuck = describeStuckVms(vms, reasons);
      const text = `${stuck.length === 1 ? '1 VM is paused' : `${stuck.length} VMs are paused`} on ${self}.`;
      const { told: sentToOtherHosts, news: isNew } = await noteOutage(
        host,
        { kind: 'vms-paused', severity: 'error', host: self, subject, text, details: stuck },
        { over: stuck.length === 0 },
      );
      await sentToOtherHosts;
      if (isNew && stuck.length > 0) notifyInBackground(host, pausedMessage(text, stuck));
    }
  } catch (error) {
    // The hypervisor does not answer, so the last event stays as it is.
    if (!(error instanceof MinimeError)) throw error;
    host.log.info({ error }, 'cannot check for paused VMs');
  }
}

/** Returns a line for admins about each VM that is stuck in a pause for one of these reasons. */
function describeStuckVms(vms: readonly VmRecord[], reasons: readonly Pause['reason'][]): string[] {
  const lines: string[] = [];
  for (const { name, pause } of vms)
    if (pause !== undefined && isStuck(pause) && reasons.includes(pause.reason))
      lines.push(`${name} is paused: ${pauseText[pause.reason]}. ${pauseRemedy[pause.reason]}`);
  return lines;
}
