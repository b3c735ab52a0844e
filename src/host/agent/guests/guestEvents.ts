import { noteOutage } from '../../cluster/history/note.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import type { Host } from '../../host.ts';
import type { GuestEvent } from '../../ports/hypervisor.ts';

const texts: Record<GuestEvent['what'], (vm: string) => string> = {
  panic: (vm) => `The guest of ${vm} has reported a panic`,
  'crash-dump': (vm) => `The guest of ${vm} has crashed, and writes a dump`,
  'watchdog-reset': (vm) => `${vm} was reset by its watchdog`,
  'watchdog-off': (vm) => `${vm} was stopped by its watchdog`,
  watchdog: (vm) => `The watchdog of ${vm} has fired`,
};

/** Records what a guest or its watchdog has reported. Never rejects. */
export async function noteGuestEvent(host: Host, self: string, { vm, what }: GuestEvent): Promise<void> {
  const text = `${texts[what](vm)} on ${self}.`;
  const isHandled = what === 'watchdog-reset' || what === 'watchdog';
  const severity = isHandled ? ('warning' as const) : ('error' as const);
  const event = { kind: 'guest-fault' as const, severity, host: self, subject: `${what} ${vm}`, text };
  // A guest in a loop of resets must not fill the history. An outage that comes back is only counted.
  const { news } = await noteOutage(host, event);
  await noteOutage(host, event, { over: true });
  if (!news || isHandled) return;
  const lines = ['Check that it works again, and look for the cause in the log of the guest.'];
  notifyInBackground(host, { kind: 'guest-dead', title: text, lines });
}
