import { unescape } from 'node:querystring';
import { limits } from '../../../contract/limits.ts';
import { printable } from '../../../contract/printable.ts';

/** Far more than is shown, so that the address is found whole in a page that repeats it. */
const readBytes = 16 * 1024;
/** Shorter parts of an address are words such as `hooks`, and no token. */
const shortestSecret = 6;

/**
 * What a server says about a webhook that it refuses, as one short line. Empty if it says nothing, or breaks off. The
 * history shows it to every account, so it is without the secret parts of `url`, which many servers repeat.
 */
export async function refusalReason(answer: Response, url: string): Promise<string> {
  let text = await beginningOf(answer).catch(() => '');
  if (answer.headers.get('content-type')?.includes('html') === true) text = text.replace(/<[^<>]*>/g, ' ');
  for (const secret of secretsIn(url)) text = text.replaceAll(secret, '…');
  const line = Buffer.from(printable(text.replace(/\s+/g, ' ').trim()));
  const { value: most } = limits.webhookReason;
  return line.length <= most ? line.toString() : `${line.toString('utf8', 0, most).replace(/\uFFFD$/, '')}…`;
}

async function beginningOf({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // Leaving the loop cancels the rest.
  for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= readBytes) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, readBytes);
}

/** The longest first. */
function secretsIn(url: string): string[] {
  const { pathname, search } = new URL(url);
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter((part) => part.length >= shortestSecret);
  return [`${pathname}${search}`, pathname, ...parts]
    .filter((part) => part !== '/')
    .flatMap((part) => [part, unescape(part)])
    .sort((one, other) => other.length - one.length);
}
