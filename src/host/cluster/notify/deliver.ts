import { createHmac } from 'node:crypto';
import { toErrorInfo } from '../../../contract/errors.ts';
import { coalesce } from '../../../util/queue.ts';
import { dayMs, minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { perHost } from '../../util/perHost.ts';
import { trySending } from './attempt.ts';
import {
  afterFailure,
  type Backlog,
  holdsUp,
  isDue,
  isExpired,
  isHopeless,
  type Letter,
  proved,
  released,
  without,
} from './backlog.ts';
import { allChannels, type Channel, type Channels, type MessageChannel, settingsOf } from './channels.ts';
import { changeOutbox, readOutbox } from './outbox.ts';
import { noteGivenUp, noteTrouble } from './problems.ts';
import { readChannels } from './settings.ts';

/** A round ends after this long, or after so many messages that reached no one. The next one continues. */
const roundMs = 2 * minuteMs;
const mostFailures = 3;
/** If this host has not pinged for so long, another one does it now, or the ping is withheld. */
const pingOverMs = 10 * minuteMs;

const roundsOf = perHost((host) => ({
  email: coalesce(() => lookAfter(host, 'email')),
  webhook: coalesce(() => lookAfter(host, 'webhook')),
  ping: coalesce(() => lookAfter(host, 'ping')),
}));

/** Sends what waits and is due, each channel by itself. Never rejects. */
export async function deliverWaiting(host: Host): Promise<void> {
  const warn = (error: unknown): void => {
    // Another process is sending.
    if (toErrorInfo(error).kind !== 'busy')
      host.log.warn({ error }, 'cannot send the notifications that wait');
  };
  try {
    const outbox = await readOutbox(host);
    const open = allChannels.filter(
      (one) => outbox[one].letters.length > 0 || outbox[one].trouble !== undefined,
    );
    await Promise.all(open.map((one) => roundsOf(host)[one]().catch(warn)));
    if (outbox.isUnsaved === true) await changeOutbox(host, () => ({}));
  } catch (error) {
    warn(error);
  }
}

export async function changeBacklog(
  host: Host,
  channel: Channel,
  change: (before: Backlog) => Backlog,
): Promise<Backlog> {
  const outbox = await changeOutbox(host, (before) => ({ [channel]: change(before[channel]) }));
  await noteTrouble(host, channel, outbox[channel]);
  return outbox[channel];
}

export const fingerprintOf = async (host: Host, channels: Channels, channel: Channel): Promise<string> =>
  createHmac('sha256', await host.clusterKey())
    .update(`minime outbox\n${settingsOf(channels, channel)}`)
    .digest('hex');

const isOpen = ({ isRefused }: Letter): boolean => isRefused !== true;

async function lookAfter(host: Host, channel: Channel): Promise<void> {
  const channels = await readChannels(host);
  const now = host.clock.now();
  let backlog = (await readOutbox(host))[channel];
  if (!channels[channel]) {
    // Unless an admin has turned it off, the settings may be on their way, as when a single host becomes a cluster.
    if (channels.editedAt !== undefined || backlog.letters.every(({ at }) => now - at >= dayMs))
      await changeBacklog(host, channel, () => ({ letters: [] }));
    return;
  }
  const { trouble } = backlog;
  if (trouble !== undefined) {
    const isOver = channel === 'ping' && now > trouble.nextAt + pingOverMs;
    if (isOver || trouble.settings !== (await fingerprintOf(host, channels, channel)))
      backlog = await changeBacklog(host, channel, released);
  }
  if (channel === 'ping') return;
  if (backlog.letters.some(isOpen) && isDue(backlog, now))
    await host.exclusively(`sending-${channel}`, () => sendRound(host, channels, channel), 0);
  await dropExpired(host, channel);
}

async function sendRound(host: Host, channels: Channels, channel: MessageChannel): Promise<void> {
  const { clock } = host;
  const [backlog, settings] = [
    (await readOutbox(host))[channel],
    await fingerprintOf(host, channels, channel),
  ];
  if (!isDue(backlog, clock.now())) return;
  const end = clock.elapsed() + roundMs;
  let [hasFailed, failures] = [false, 0];
  for (const letter of backlog.letters.filter(isOpen)) {
    const failure = await trySending(host, channels, channel, letter);
    const [{ id }, now] = [letter, clock.now()];
    if (failure === undefined) {
      const isMended = !hasFailed;
      await changeBacklog(host, channel, (before) => without(isMended ? proved(before) : before, [letter]));
    } else if (isHopeless(letter, failure)) {
      await giveUp(host, channel, [letter]);
    } else {
      hasFailed = true;
      await changeBacklog(host, channel, (before) => afterFailure(before, failure, { id, settings, now }));
      if ((failure.reached ?? letter.reached) === undefined) failures += 1;
      if (holdsUp(letter, failure, now) || failures >= mostFailures) return;
    }
    if (clock.elapsed() > end) return;
  }
}

async function dropExpired(host: Host, channel: MessageChannel): Promise<void> {
  const backlog = (await readOutbox(host))[channel];
  const old = backlog.letters.filter((letter) => isExpired(letter, backlog, host.clock.now()));
  if (old.length > 0) await giveUp(host, channel, old);
}

async function giveUp(host: Host, channel: MessageChannel, letters: readonly Letter[]): Promise<void> {
  await changeBacklog(host, channel, (before) => without(before, letters));
  await noteGivenUp(host, channel, letters);
}
