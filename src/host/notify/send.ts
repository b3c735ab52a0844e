import type { Deliveries, Delivery } from '../../contract/cluster/notifications.ts';
import { type ErrorKind, toErrorInfo } from '../../contract/errors.ts';
import { noteEvent, noteOutage } from '../history/note.ts';
import { configOf, type Host, nodeNameOf } from '../host.ts';
import { type Message, mailOf, type Sender, testMessage } from './message.ts';
import { type Channels, readChannels } from './settings.ts';
import { postOf } from './webhookForms.ts';

/** Pauses between attempts. A server that restarts is back by then. We do not wait for longer outages. */
const retryMs = [2000, 10_000, 30_000];

/** Sends a message on all configured channels. Never rejects: a failure becomes an event. */
export async function notify(host: Host, message: Message): Promise<void> {
  try {
    const [deliveries] = await Promise.all([deliver(host, message, retryMs), noteAlarm(host, message)]);
    await noteDelivery(host, 'e-mail', deliveries.email);
    await noteDelivery(host, 'webhook', deliveries.webhook);
  } catch (error) {
    host.log.error({ error, message: message.title }, 'cannot notify an admin');
  }
}

/** No record of a failover tells of these. */
async function noteAlarm(host: Host, { kind, title, lines }: Message): Promise<void> {
  if (kind !== 'failover-waits' && kind !== 'vm-runs-twice' && kind !== 'vm-copies') return;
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
  const { ping } = await readChannels(host);
  const [deliveries, pinged] = await Promise.all([
    deliver(host, testMessage(await nodeNameOf(host)), []),
    ping === undefined ? undefined : tried(host, [], () => host.messenger.ping(ping.url)),
  ]);
  return pinged === undefined ? deliveries : { ...deliveries, ping: pinged };
}

/** Tells a monitor that all is well. A failure becomes an event, which the next success ends. */
export async function sendPing(host: Host, url: string): Promise<void> {
  await noteDelivery(host, 'ping', await tried(host, retryMs, () => host.messenger.ping(url)));
}

async function deliver(host: Host, message: Message, pauses: readonly number[]): Promise<Deliveries> {
  const [{ email, smtp, webhook, webhookForm = 'json' }, { clusterId, clusterName, nodeName }] =
    await Promise.all([channelsOf(host, pauses), configOf(host)]);
  const sender: Sender = {
    host: nodeName,
    cluster: { id: clusterId, name: clusterName },
    at: host.clock.now(),
  };
  const post = webhook === null ? null : postOf(webhookForm, webhook.url, message, sender);
  const [mailed, posted] = await Promise.all([
    email === null
      ? off
      : tried(host, pauses, () => host.messenger.mail({ ...email, ...mailOf(message, sender) }, smtp)),
    post === null ? off : tried(host, pauses, () => host.messenger.post(post.url, post.body)),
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

/** A missing program or a refused address is the same in a minute, and more wrong logins may lock the account. */
const finalKinds: ReadonlySet<ErrorKind> = new Set(['unsupported', 'auth-failed', 'invalid-input']);

async function tried(host: Host, pauses: readonly number[], send: () => Promise<void>): Promise<Delivery> {
  for (const pause of [...pauses, undefined]) {
    try {
      await send();
      return { state: 'sent' };
    } catch (error) {
      const { kind, message, cause, remedy } = toErrorInfo(error);
      host.log.warn({ error }, 'cannot deliver a notification');
      if (pause === undefined || finalKinds.has(kind)) {
        // A server's words seldom end with a full stop.
        const why = remedy === undefined ? cause : cause?.replace(/(?<![.!?…])$/, '.');
        return { state: 'failed', reason: [message, why, remedy].filter(Boolean).join(' ') };
      }
      await host.clock.sleep(pause);
    }
  }
  return off;
}

async function noteDelivery(
  host: Host,
  way: 'e-mail' | 'webhook' | 'ping',
  delivery: Delivery,
): Promise<void> {
  if (delivery.state === 'off') return;
  const self = await nodeNameOf(host);
  const { told } = await noteOutage(
    host,
    {
      kind: 'notification-failed',
      severity: 'warning',
      host: self,
      subject: way,
      text:
        way === 'ping'
          ? `${self} could not ping the monitor.`
          : `${self} could not notify the admins by ${way}.`,
      ...(delivery.state === 'failed' ? { details: [delivery.reason] } : {}),
    },
    { over: delivery.state === 'sent' },
  );
  await told;
}
