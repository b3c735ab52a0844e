import { randomUUID } from 'node:crypto';
import { summaryOf } from '../../../contract/cluster/failover.ts';
import type { Deliveries, Delivery } from '../../../contract/cluster/notifications.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { perHost } from '../../util/perHost.ts';
import { noteEvent } from '../history/note.ts';
import { tryPinging, trySending } from './attempt.ts';
import { afterFailure, isDue, type Letter, proved, withLetter } from './backlog.ts';
import { type Channel, messageChannels } from './channels.ts';
import { changeBacklog, deliverWaiting, fingerprintOf } from './deliver.ts';
import { type Message, testMessage } from './message.ts';
import { changeOutbox, type Outbox, readOutbox } from './outbox.ts';
import { noteGivenUp, noteTrouble } from './problems.ts';
import { readChannels } from './settings.ts';

/** Puts a message into the outbox, and tries all configured channels once. The agent does the rest. Never rejects. */
export async function notify(host: Host, message: Message): Promise<void> {
  try {
    await Promise.all([send(host, letterOf(message, host.clock.now())), noteAlarm(host, message)]);
  } catch (error) {
    host.log.error({ error, message: message.title }, 'cannot notify an admin');
  }
}

/** For a process that can wait neither for a mail server nor for the cluster engine: the agent sends it. Never rejects. */
export async function notifyThroughAgent(host: Host, message: Message): Promise<void> {
  const letter = letterOf(message, host.clock.now());
  await enqueue(host, letter, messageChannels).catch((error: unknown) =>
    host.log.error({ error, message: message.title }, 'cannot notify an admin'),
  );
}

const mostCharacters = 64_000;

function letterOf({ kind, title, lines, record }: Message, at: number): Letter {
  const text = lines.join('\n');
  const kept =
    text.length <= mostCharacters ? lines : `${text.slice(0, mostCharacters)}… (shortened)`.split('\n');
  return {
    id: randomUUID(),
    at,
    message: { kind, title, lines: kept, failover: record && summaryOf(record) },
  };
}

/** Keeps the order of messages while each waits for the settings. */
const queueOf = perHost(oneAtATime);

async function send(host: Host, letter: Letter): Promise<void> {
  // A host that has never seen the settings needs the cluster engine, which may not answer yet.
  const wanted = readChannels(host).then(
    (channels) => messageChannels.filter((channel) => channels[channel] !== null),
    () => messageChannels,
  );
  try {
    await queueOf(host)(async () => await enqueue(host, letter, await wanted));
  } catch (error) {
    host.log.error({ error }, 'cannot keep a notification; trying it once');
    const channels = await readChannels(host);
    await Promise.all(messageChannels.map((channel) => trySending(host, channels, channel, letter)));
  }
  await deliverWaiting(host);
}

async function enqueue(host: Host, letter: Letter, channels: readonly Channel[]): Promise<void> {
  if (channels.length === 0) return;
  let before: Outbox | undefined;
  const after = await changeOutbox(host, (outbox) => {
    before = outbox;
    return Object.fromEntries(channels.map((channel) => [channel, withLetter(outbox[channel], letter)]));
  });
  for (const channel of channels) {
    const dropped = before?.[channel].letters.filter((one) => !after[channel].letters.includes(one)) ?? [];
    if (dropped.length > 0) await noteGivenUp(host, channel, dropped);
  }
}

/** No record of a failover tells of these. */
async function noteAlarm(host: Host, { kind, title, lines, isAllClear }: Message): Promise<void> {
  if (kind !== 'failover-waits' && kind !== 'vm-runs-twice' && kind !== 'vm-copies') return;
  await noteEvent(host, {
    kind: 'alarm',
    severity: isAllClear ? 'info' : 'error',
    text: title,
    details: lines,
  });
}

const underWay = new Set<Promise<void>>();

/**
 * Sends a message without making the caller wait: a mail system that does not answer takes minutes, and meanwhile
 * this host has to save definitions and start VMs. A program that ends must wait for `allSent`.
 */
export function notifyInBackground(host: Host, message: Message): void {
  const sending = notify(host, message).finally(() => underWay.delete(sending));
  underWay.add(sending);
}

/** Resolves when every message that this process sends in the background was sent, or waits in the outbox. */
export async function allSent(): Promise<void> {
  await Promise.all(underWay);
}

/** Tries only once, because the caller waits for the answer. A channel that passes has no problem any more. */
export async function sendTest(host: Host): Promise<Deliveries> {
  // The settings may have been changed on another host a moment ago.
  await host.engine.state({ fresh: true }).catch(() => undefined);
  const channels = await readChannels(host);
  const letter = { message: testMessage(await nodeNameOf(host)), at: host.clock.now() };
  const test = async (channel: Channel): Promise<Delivery> => {
    if (!channels[channel]) return { state: 'off' };
    const failure = await (channel === 'ping'
      ? tryPinging(host, channels)
      : trySending(host, channels, channel, letter));
    if (failure !== undefined) return { state: 'failed', reason: failure.reason };
    await noteMended(host, channel).catch((error: unknown) =>
      host.log.warn({ error }, 'cannot note that a test has passed'),
    );
    return { state: 'sent' };
  };
  const [email, webhook, ping] = await Promise.all([test('email'), test('webhook'), test('ping')]);
  return ping.state === 'off' ? { email, webhook } : { email, webhook, ping };
}

async function noteMended(host: Host, channel: Channel): Promise<void> {
  const backlog = (await readOutbox(host))[channel];
  if (backlog.trouble !== undefined || backlog.letters.length > 0) await changeBacklog(host, channel, proved);
  // An earlier release may have begun the event.
  else await noteTrouble(host, channel, backlog);
}

const pingPausesMs = [2000, 10_000, 30_000];

/** Tells a monitor that all is well. A ping never waits in the outbox: later it may be untrue. */
export async function sendPing(host: Host, url: string): Promise<void> {
  const { ping } = await readOutbox(host);
  if (ping.trouble?.isAsked === true && !isDue(ping, host.clock.now())) return;
  const channels = { ...(await readChannels(host)), ping: { url } };
  let failure = await tryPinging(host, channels);
  for (const pause of pingPausesMs) {
    if (failure === undefined || failure.isFinal || failure.retryAfterMs !== undefined) break;
    await host.clock.sleep(pause);
    failure = await tryPinging(host, channels);
  }
  if (failure === undefined) return await noteMended(host, 'ping');
  const attempt = { settings: await fingerprintOf(host, channels, 'ping'), now: host.clock.now() };
  await changeBacklog(host, 'ping', (before) => afterFailure(before, failure, attempt));
}
