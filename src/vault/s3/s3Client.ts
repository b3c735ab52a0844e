import { createHash, randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { Agent, type IncomingMessage, type RequestOptions, request } from 'node:http';
import { stringify } from 'node:querystring';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { callbackify } from 'node:util';
import aws4 from 'aws4';
import pLimit from 'p-limit';
import type { Bucket } from '../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { limits } from '../../contract/limits.ts';
import { connectToServer, timedOut, tunnelTo, unreachable } from '../../network/connectToServer.ts';
import { timeLimit } from '../../util/timeLimit.ts';
import { bytesOf, type Content, type PutOptions, type StoreClock } from '../objectStore.ts';
import { codeOf, type S3Answer, s3Error } from './s3Errors.ts';

export interface S3Request extends Pick<PutOptions, 'pace' | 'sha256'> {
  method: 'GET' | 'PUT' | 'DELETE';
  /** In the bucket. Empty for the bucket itself. */
  key: string;
  query?: Record<string, string>;
  headers?: Record<string, string>;
  content?: Content;
  /** The size of the answer, if it may exceed the usual limit. */
  expected?: number;
  /** Refusals that the caller deals with. */
  allows?: (answer: S3Answer) => boolean;
  /** Throws if a successful answer is of no use. With `unreachable`, the request is repeated. */
  check?: (answer: S3Answer) => void;
  /** Asked before a repetition if the request may have had its effect. An answer replaces the repetition. */
  arrived?: (() => Promise<S3Answer | undefined>) | undefined;
}

const connectMs = 15_000;
const silenceMs = 60_000;
/** An answer may take as long as a silence, and longer by this for each byte of data: 8 kB/s, on a line that 16 share. */
const perByteMs = 1 / 8;
const longestWaitMs = 120_000;
/** Before each further try. The first is at once, since a server may close an idle connection just as it is used. */
const waitsS = [0, 1, 2, 4, 8, 15, 30, 60];
/** A server that has never answered more likely has a mistyped name. */
const firstWaitsS = waitsS.slice(0, 3);

class TooSlow extends MinimeError {
  constructor(host: string) {
    super({
      kind: 'unreachable',
      message: `${host} does not finish its answers in time.`,
      remedy: 'Check the line and any proxy, or try again later.',
    });
  }
}

/** Signs and sends requests to one bucket, and repeats those whose failure may pass. Follows no redirect. */
export class S3Client {
  readonly #bucket: Bucket;
  readonly #clock: StoreClock;
  readonly #signal: AbortSignal | undefined;
  readonly #pace: PutOptions['pace'];
  readonly #agent: Agent;
  readonly #inTurn = pLimit(16);
  #waitsS = firstWaitsS;

  /** `pace`: for all data, in both directions. */
  constructor(bucket: Bucket, clock: StoreClock, signal?: AbortSignal, pace?: PutOptions['pace']) {
    this.#bucket = bucket;
    this.#clock = clock;
    this.#signal = signal;
    // Each request that is under way listens to it, and above ten Node would print a warning.
    if (signal !== undefined) setMaxListeners(0, signal);
    this.#pace = pace;
    this.#agent = agentFor(bucket);
  }

  async call(wanted: S3Request): Promise<S3Answer> {
    const { method, key, expected, allows, check, arrived } = wanted;
    for (let [tried, late] = [0, 0]; ; tried++) {
      let answer: S3Answer | undefined;
      try {
        answer = await this.#inTurn(() => this.#send(wanted));
        this.#waitsS = waitsS;
        // Data may look like anything. Every other answer can turn into an error after its status.
        const isGood = answer.status < 300 && (expected !== undefined || !hasError(answer));
        if (isGood) check?.(answer);
        if (isGood || (answer.status >= 300 && allows?.(answer) === true)) return answer;
        throw s3Error(this.#bucket, key === '' ? 'LIST' : `${method} ${key}`, answer);
      } catch (error) {
        this.#signal?.throwIfAborted();
        const waitS = this.#waitsS[tried];
        if (waitS === undefined || toErrorInfo(error).kind !== 'unreachable') throw error;
        if (error instanceof TooSlow && ++late > (key === '' ? 1 : 2)) throw error;
        // Requests that have failed together must not come back together.
        const waitMs = Math.max(waitS * randomInt(750, 1251), askedWaitMs(answer, this.#clock.now()));
        await this.#clock.sleep(waitMs, this.#signal).catch(() => this.#signal?.throwIfAborted());
      }
      const found =
        answer?.status === 429 || (answer && codeOf(answer)) === 'SlowDown' ? undefined : await arrived?.();
      if (found !== undefined) return found;
    }
  }

  async #send(wanted: S3Request): Promise<S3Answer> {
    const { content = [], pace, expected = 0 } = wanted;
    const { host } = new URL(this.#bucket.address);
    const outgoing = request({ ...this.#signed(wanted), agent: this.#agent, signal: this.#signal });
    outgoing.setTimeout(silenceMs, () => outgoing.destroy(timedOut()));
    let deadline: { cancel(): void } | undefined;
    let [isLate, isOver] = [false, false];
    // It begins once all is sent, since an upload is as slow as the admin wants. A dripping answer is never silent.
    const begin = (): void => {
      if (isOver) return;
      deadline ??= timeLimit(silenceMs + expected * perByteMs, () => {
        isLate = true;
        outgoing.destroy(timedOut());
      });
    };
    outgoing.on('finish', begin).on('response', begin);
    const paceAll = this.#pace;
    const paced = async function* (): AsyncGenerator<Buffer> {
      for await (const chunk of content) {
        await pace?.(chunk.length);
        await paceAll?.(chunk.length);
        yield chunk;
      }
    };
    try {
      const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on('response', resolve).on('error', reject);
        if (wanted.content === undefined) outgoing.end();
        else pipeline(paced, outgoing).catch(reject);
      });
      const body = await bodyOf(incoming, Math.max(expected, limits.vaultAnswer.value), host);
      deadline?.cancel();
      // A server may refuse before it has all of the content.
      if (!outgoing.writableEnded) outgoing.destroy();
      await paceAll?.(body.length);
      return { status: incoming.statusCode ?? 0, headers: incoming.headers, body };
    } catch (error) {
      outgoing.destroy();
      if (isLate) throw new TooSlow(host);
      throw error instanceof MinimeError ? error : unreachable(host, error);
    } finally {
      isOver = true;
      deadline?.cancel();
    }
  }

  #signed({ method, key, query = {}, headers: given, content, sha256 }: S3Request): RequestOptions {
    const { address, region, accessKey, secretKey } = this.#bucket;
    const { host } = new URL(address);
    const names = [address.split('/')[3] ?? '', ...(key === '' ? [] : key.split('/'))];
    const digest = (algorithm: 'md5' | 'sha256'): Buffer =>
      content !== undefined && 'digests' in content
        ? content.digests[algorithm]
        : (content ?? []).reduce((hash, chunk) => hash.update(chunk), createHash(algorithm)).digest();
    const { path, headers } = aws4.sign(
      {
        service: 's3',
        region,
        method,
        host,
        path: `/${names.map(encodeURIComponent).join('/')}?${stringify(query)}`.replace(/\?$/, ''),
        headers: {
          ...given,
          'X-Amz-Date': new Date(this.#clock.now()).toISOString().replace(/[:-]|\.\d+/g, ''),
          'X-Amz-Content-Sha256': sha256 ?? digest('sha256').toString('hex'),
          // Locks need a checksum, and several providers refuse the newer kinds.
          ...(content && {
            'Content-Length': bytesOf(content),
            'Content-MD5': digest('md5').toString('base64'),
          }),
        },
      },
      { accessKeyId: accessKey, secretAccessKey: secretKey },
    );
    return { method, path, headers };
  }
}

const hasError = ({ body }: S3Answer): boolean =>
  /^\s*(<\?[^>]*>\s*)?<Error[\s>]/.test(body.toString('latin1', 0, 4096));

/** What Retry-After asks for, in seconds or as a date. */
function askedWaitMs(answer: S3Answer | undefined, now: number): number {
  const asked = answer?.headers['retry-after'] ?? '';
  return Math.min(longestWaitMs, (/^\d+$/.test(asked) ? Number(asked) * 1000 : Date.parse(asked) - now) || 0);
}

function agentFor({ address, certificate, proxy }: Bucket): Agent {
  const open = async (): Promise<Duplex> => {
    const tunnel = proxy === undefined ? undefined : await tunnelTo(address, proxy, connectMs);
    const { socket, trusted } = connectToServer(address, certificate, tunnel);
    const limit = timeLimit(connectMs, () => socket.destroy(timedOut()));
    try {
      await trusted;
      return socket.setNoDelay();
    } catch (error) {
      socket.destroy();
      throw error;
    } finally {
      limit.cancel();
    }
  };
  return Object.assign(new Agent({ keepAlive: true }), {
    createConnection: callbackify((_options: unknown) => open()),
  });
}

async function bodyOf(incoming: IncomingMessage, most: number, host: string): Promise<Buffer> {
  // Data is copied at once, so that its chunks die young.
  const whole = Buffer.allocUnsafe(Math.min(Number(incoming.headers['content-length']) || 0, most));
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of incoming as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > most)
      throw new MinimeError({
        kind: 'tool-failed',
        message: `${host} sends far more than it was asked for.`,
        remedy: 'Check that this is the address of an S3 service.',
      });
    if (whole.length === 0) chunks.push(chunk);
    else chunk.copy(whole, size - chunk.length);
  }
  return whole.length === 0 ? Buffer.concat(chunks) : whole.subarray(0, size);
}
