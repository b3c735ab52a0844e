import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { unescape } from 'node:querystring';
import { MinimeError } from '../../../../contract/errors.ts';
import { connectToServer, unreachable } from '../../../../network/connectToServer.ts';
import { serverReason } from '../../../../network/serverReason.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';

const timeoutMs = 10_000;

export interface WebRequest {
  method: 'GET' | 'POST';
  headers?: Record<string, string>;
  body?: string;
  certificate: string | undefined;
}

export interface Answer {
  status: number;
  headers: IncomingHttpHeaders;
  /** Without secrets. Empty if the server says nothing, breaks off, or has accepted a message. */
  said: string;
}

/** One request, which follows no redirect. `fetch` cannot be told which certificate to trust. */
export async function webRequest(
  url: string,
  { method, headers, body, certificate }: WebRequest,
): Promise<Answer> {
  const { host, pathname, search } = new URL(url);
  const { socket, trusted } = connectToServer(url, certificate);
  const limit = timeLimit(timeoutMs, () => socket.destroy(tooLate(host)));
  try {
    await trusted;
    const options = { method, path: pathname + search, headers: { host, accept: '*/*', ...headers } };
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      socket.on('error', reject);
      request({ ...options, createConnection: () => socket }, resolve)
        .on('error', reject)
        .on('close', () => reject(new Error('closed without an answer')))
        .end(body);
    });
    const { statusCode: status = 0 } = answer;
    const said = status < 300 && body !== undefined ? '' : await reasonIn(answer, url);
    return { status, headers: answer.headers, said };
  } catch (error) {
    throw error instanceof MinimeError ? error : unreachable(host, error);
  } finally {
    limit.cancel();
    socket.destroy();
  }
}

const tooLate = (host: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `${host} did not answer within ${timeoutMs / 1000} s.`,
  });

/** Far more than is shown, so that the address is found whole in a page that repeats it. */
const readBytes = 16 * 1024;
/** Shorter parts of an address are words such as `hooks`, and no token. */
const shortestSecret = 6;

async function reasonIn(answer: IncomingMessage, url: string): Promise<string> {
  const text = await beginningOf(answer).catch(() => '');
  const isPage = answer.headers['content-type']?.includes('html') === true;
  return serverReason(isPage ? text.replace(/<[^<>]*>/g, ' ') : text, secretsIn(url));
}

async function beginningOf(answer: IncomingMessage): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  // Leaving the loop cancels the rest.
  for await (const chunk of answer as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= readBytes) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, readBytes);
}

function secretsIn(url: string): string[] {
  const { pathname, search } = new URL(url);
  const parts = `${pathname}${search}`.split(/[/?&=]/).filter((part) => part.length >= shortestSecret);
  return [`${pathname}${search}`, pathname, ...parts]
    .filter((part) => part !== '/')
    .flatMap((part) => [part, unescape(part)]);
}
