import type { Finding } from '../../../contract/finding.ts';
import { count } from '../../../util/words.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { noteEvent, noteOutage } from '../history/note.ts';
import { type Backlog, type Letter, patienceMs } from './backlog.ts';
import { allChannels, type Channel, channelNames } from './channels.ts';
import { readOutbox } from './outbox.ts';

/** A server that merely restarts is not worth an event. A ping has been retried for that long already. */
const briefMs = 30_000;

const failedTo = (channel: Channel): string =>
  channel === 'ping' ? 'ping the monitor' : `notify the admins by ${channelNames[channel]}`;

/** The channels on which this host is refused, or has failed for long. */
export async function deliveryProblems(host: Host, self: string): Promise<Finding[]> {
  const outbox = await readOutbox(host);
  return allChannels.flatMap((channel): Finding[] => {
    const { letters, trouble } = outbox[channel];
    if (trouble === undefined || (!trouble.isFinal && trouble.nextAt - trouble.since < patienceMs)) return [];
    const waiting =
      letters.length === 0 ? '' : ` That also sends the ${count(letters.length, 'waiting message')}.`;
    const finding = {
      host: self,
      subject: channelNames[channel],
      title: `${self} cannot ${failedTo(channel)}.`,
      cause: trouble.reason,
      remedy: `Fix the server or the settings, then choose "Send test" under Notifications.${waiting}`,
    };
    // An error would withhold the ping that ends it.
    if (channel === 'ping') return [{ ...finding, id: 'notifications-ping-failing', severity: 'warning' }];
    return [
      {
        ...finding,
        id: trouble.isFinal ? 'notifications-refused' : 'notifications-undelivered',
        severity: 'error',
      },
    ];
  });
}

/** Begins or ends the event of a failing channel. The other hosts keep it, even if this one dies. */
export async function noteTrouble(host: Host, channel: Channel, { trouble }: Backlog): Promise<void> {
  if (channel !== 'ping' && trouble?.isFinal === false && trouble.triedAt - trouble.since < briefMs) return;
  const self = await nodeNameOf(host);
  const { told } = await noteOutage(
    host,
    {
      kind: 'notification-failed',
      severity: 'warning',
      host: self,
      subject: channelNames[channel],
      text: `${self} could not ${failedTo(channel)}.`,
      ...(trouble === undefined ? {} : { details: [trouble.reason] }),
    },
    { over: trouble === undefined },
  );
  await told;
}

export async function noteGivenUp(host: Host, channel: Channel, letters: readonly Letter[]): Promise<void> {
  const self = await nodeNameOf(host);
  await noteEvent(host, {
    kind: 'alarm',
    severity: 'warning',
    host: self,
    text: `${self} has given up sending ${count(letters.length, 'message')} by ${channelNames[channel]}.`,
    details: letters.map(({ message }) => message.title),
  });
}
