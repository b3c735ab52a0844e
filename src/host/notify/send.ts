import type { Deliveries, Delivery } from '../../contract/cluster/notifications.ts';
import { toErrorInfo } from '../../contract/errors.ts';
import { noteEvent, noteOutage } from '../history/note.ts';
import { configOf, type Host, nodeNameOf } from '../host.ts';
import { type Message, mailOf, type Sender, testMessage, webhookOf } from './message.ts';
import { type Channels, readChannels } from './settings.ts';

/** Pauses between attempts. A server that restarts is back by then. We do not wait for longer outages. */
const retryMs = [2000, 10_000, 30_000];

/** Sends a message on all configured channels. Never rejects: a failure becomes an event. */
export async function notify(host: Host, message: Message): Promise<void> {
  try {
    const [deliveries] = await Promise.all([deliver(host, message, retryMs), noteAlarm(host, message)]);
    await noteDeliveries(host, deliveries);
  } catch (error) {
    host.log.error({ error, message: message.title }, 'cannot notify an admin');
  }
}

/** No record of a failover tells of these. */
async function noteAlarm(host: Host, { kind, title, lines }: Message): Promise<void> {
  if (kind !== 'failover-waits' && kind !== 'vm-runs-twice') return;
  await noteEvent(host, { kind: 'alarm', severity: 'error', text: title, details: lines });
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

/** Resolves when every message that this process sends in the background was sent or given up. */
export async function allSent(): Promise<void> {
  await Promise.all(underWay);
}

/** Tries only once, because the caller waits for the answer. */
export async function sendTest(host: Host): Promise<Deliveries> {
  // The settings may have been changed on another host a moment ago.
  await host.engine.state({ fresh: true }).catch(() => undefined);
  return await deliver(host, testMessage(await nodeNameOf(host)), []);
}

async function deliver(host: Host, message: Message, pauses: readonly number[]): Promise<Deliveries> {
  const [{ email, webhook }, { clusterId, clusterName, nodeName }] = await Promise.all([
    channelsOf(host, pauses),
    configOf(host),
  ]);
  const sender: Sender = {
    host: nodeName,
    cluster: { id: clusterId, name: clusterName },
    at: host.clock.now(),
  };
  const [mailed, posted] = await Promise.all([
    email === null
      ? off
      : tried(host, pauses, () => host.messenger.mail({ ...email, ...mailOf(message, sender) })),
    webhook === null
      ? off
      : tried(host, pauses, () => host.messenger.post(webhook.url, webhookOf(message, sender))),
  ]);
  return { email: mailed, webhook: posted };
}

/** A host that has never seen the settings needs the cluster engine, which may not answer for a moment. */
async function channelsOf(host: Host, pauses: readonly number[]): Promise<Channels> {
  for (const pause of pauses) {
    try {
      return await readChannels(host);
    } catch (error) {
      host.log.warn({ error }, 'cannot read the notification settings yet');
      await host.clock.sleep(pause);
    }
  }
  return await readChannels(host);
}

const off: Delivery = { state: 'off' };

async function tried(host: Host, pauses: readonly number[], send: () => Promise<void>): Promise<Delivery> {
  for (const pause of [...pauses, undefined]) {
    try {
      await send();
      return { state: 'sent' };
    } catch (error) {
      const { kind, message, cause } = toErrorInfo(error);
      host.log.warn({ error }, 'cannot deliver a notification');
      // A program that is not installed will not be there in a minute either.
      if (pause === undefined || kind === 'unsupported') {
        return { state: 'failed', reason: cause === undefined ? message : `${message} ${cause}` };
      }
      await host.clock.sleep(pause);
    }
  }
  return off;
}

async function noteDeliveries(host: Host, deliveries: Deliveries): Promise<void> {
  const self = await nodeNameOf(host);
  for (const [way, words] of [
    ['email', 'e-mail'],
    ['webhook', 'webhook'],
  ] as const) {
    const delivery = deliveries[way];
    if (delivery.state === 'off') continue;
    const { told } = await noteOutage(
      host,
      {
        kind: 'notification-failed',
        severity: 'warning',
        host: self,
        subject: words,
        text: `${self} could not notify the admins by ${words}.`,
        ...(delivery.state === 'failed' ? { details: [delivery.reason] } : {}),
      },
      { over: delivery.state === 'sent' },
    );
    await told;
  }
}
