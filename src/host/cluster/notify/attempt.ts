import { type ErrorKind, toErrorInfo } from '../../../contract/errors.ts';
import { configOf, type Host } from '../../host.ts';
import { DeliveryError } from '../../ports/messenger.ts';
import { type Channel, type Channels, faultOf, type MessageChannel } from './channels.ts';
import { type Message, mailOf, withDelay } from './message.ts';
import { postOf } from './webhookForms.ts';

export type Failure = DeliveryError['hints'] & {
  reason: string;
  /** True for a refusal, which is not tried again unless it `mayPass`. More wrong logins may even lock the account. */
  isFinal: boolean;
  /** True if any other message would fail too. */
  isOfChannel: boolean;
};

const finalKinds: ReadonlySet<ErrorKind> = new Set([
  'unsupported',
  'auth-failed',
  'not-found',
  'invalid-input',
]);

/** Sends one message once. `reached`: recipients who have it already. Never rejects. */
export const trySending = (
  host: Host,
  channels: Channels,
  channel: MessageChannel,
  { message, at, reached = [] }: { message: Message; at: number; reached?: readonly string[] | undefined },
): Promise<Failure | undefined> =>
  attempt(host, channels, channel, async () => {
    const { email, smtp, webhook, webhookForm = 'json', certificates } = channels;
    const { clusterId: id, clusterName: name, nodeName } = await configOf(host);
    const sender = { host: nodeName, cluster: { id, name }, at };
    const dated = withDelay(message, at, host.clock.now());
    if (channel === 'webhook' && webhook !== null) {
      const { url, body } = postOf(webhookForm, webhook.url, dated, sender);
      return await host.messenger.post(url, body, certificates?.webhook);
    }
    const to = email?.to.filter((one) => !reached.includes(one)) ?? [];
    if (channel === 'email' && to.length > 0)
      await host.messenger.mail({ ...email, to, ...mailOf(dated, sender) }, smtp);
  });

/** Never rejects. */
export const tryPinging = (host: Host, channels: Channels): Promise<Failure | undefined> =>
  attempt(host, channels, 'ping', async () => {
    if (channels.ping !== undefined)
      await host.messenger.ping(channels.ping.url, channels.certificates?.ping);
  });

async function attempt(
  host: Host,
  channels: Channels,
  channel: Channel,
  send: () => Promise<void>,
): Promise<Failure | undefined> {
  try {
    const fault = faultOf(channels, channel);
    if (fault !== undefined) throw fault;
    await send();
    return undefined;
  } catch (error) {
    host.log.warn({ error }, 'cannot deliver a notification');
    const { kind, message, cause, remedy } = toErrorInfo(error);
    const hints = error instanceof DeliveryError ? error.hints : {};
    // A server's words seldom end with a full stop.
    const why = remedy === undefined ? cause : cause?.replace(/(?<![.!?\u2026])$/, '.');
    return {
      ...hints,
      reason: [message, why, remedy].filter(Boolean).join(' '),
      isFinal: finalKinds.has(kind),
      isOfChannel:
        hints.retryAfterMs !== undefined ||
        hints.mayPass === true ||
        (kind !== 'invalid-input' && kind !== 'tool-failed'),
    };
  }
}
