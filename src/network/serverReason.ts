import { limits } from '../contract/limits.ts';
import { printable } from '../contract/printable.ts';

/**
 * What a server said, as one short line. The history shows it to every account, so it is without `secrets`, which many
 * servers repeat.
 */
export function serverReason(said: string, secrets: readonly string[]): string {
  const longestFirst = [...secrets].sort((one, other) => other.length - one.length);
  const text = longestFirst.reduce((rest, secret) => rest.replaceAll(secret, '…'), said);
  const line = Buffer.from(printable(text.replace(/\s+/g, ' ').trim()));
  const { value: most } = limits.webhookReason;
  return line.length <= most ? line.toString() : `${line.toString('utf8', 0, most).replace(/\uFFFD$/, '')}…`;
}
