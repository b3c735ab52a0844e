import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Bucket } from '../../../contract/backups/vault.ts';
import { type ListingHabits, mockListing } from './mockListing.ts';
import { MockObjects, type MockVersion } from './mockObjects.ts';

// A mock of S3 on loopback. It checks no signature, and proves nothing about a provider.

const kinds = ['list', 'get', 'put', 'delete', 'getLock', 'setLock'] as const;
export type RequestKind = (typeof kinds)[number];

export interface MockRequest {
  kind: RequestKind;
  /** In the bucket. Empty for a listing. */
  key: string;
  query: URLSearchParams;
  headers: IncomingHttpHeaders;
  body: Buffer;
  response: ServerResponse;
}

export interface MockAnswer {
  status: number;
  headers?: Record<string, string>;
  body?: string | Buffer;
}

/** `more`: further elements of the error. */
export const refusal = (status: number, code: string, message = '', more = ''): MockAnswer => ({
  status,
  body: `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>${message}</Message>${more}</Error>`,
});

/** Without any, it is a bucket of AWS with object lock. */
export interface Habits extends ListingHabits {
  /** No versions and no locks. `off`: the bucket was made without them. `unknown`: their calls get 501. */
  versions?: 'off' | 'unknown';
  /** Without versions, it answers a PUT with an ID all the same, and does this with a request that names one. */
  strayIds?: 'ignored' | 'refused';
  /** Without versions, it stores a PUT that asks for a lock. */
  ignoresLocks?: boolean;
  /** Its answer to a deletion or a change that a lock forbids. */
  lockRefusal?: MockAnswer;
  shortensLocks?: boolean;
  /** It dates an object anew when its lock is extended. */
  redates?: boolean;
  versionIdLength?: number;
  /** Equal content gets different ETags, as under SSE-KMS. */
  hasRandomEtags?: boolean;
  /** It takes the whole path for the key, as a server does that has the bucket in its name. */
  isBucketInName?: boolean;
}

export interface MockOptions {
  now?: () => number;
  /** Before each answer. */
  delayMs?: number;
  habits?: Habits;
  /** May wait, and may answer instead of the bucket. `handled`: it has taken over the response. */
  before?: (request: MockRequest) => Verdict | Promise<Verdict>;
  /** True: the request has had its effect, but the connection breaks instead of the answer. */
  losesAnswer?: (request: MockRequest) => boolean;
}
type Verdict = MockAnswer | 'handled' | undefined;

/** `bytes`: of the bodies, in both directions. */
type Counts = Record<RequestKind, { requests: number; bytes: number }>;
const noCounts = (): Counts =>
  Object.fromEntries(kinds.map((kind) => [kind, { requests: 0, bytes: 0 }])) as Counts;

const notImplemented = refusal(501, 'NotImplemented', 'This is not implemented.');
const lacksLock = refusal(400, 'InvalidRequest', 'Bucket is missing Object Lock Configuration');
const locked = refusal(403, 'AccessDenied', 'Access Denied because object protected by object lock.');

export class MockBucket {
  /** Each may be changed at any time. */
  readonly options: MockOptions;
  readonly objects = new MockObjects();
  counts = noCounts();
  /** The most requests that were open at the same time. */
  mostAtOnce = 0;
  #open = 0;
  readonly #server = createServer((incoming, response) => {
    this.mostAtOnce = Math.max(this.mostAtOnce, ++this.#open);
    this.#serve(incoming, response)
      .catch((error: unknown) => response.destroy(error as Error))
      .finally(() => this.#open--);
  });

  private constructor(options: MockOptions) {
    this.options = { ...options };
  }

  static async start(options: MockOptions = {}): Promise<MockBucket> {
    const mock = new MockBucket(options);
    await once(mock.#server.listen(0, '127.0.0.1'), 'listening');
    return mock;
  }

  /** What an `S3Store` needs. A folder may be appended to the address. */
  get bucket(): Bucket {
    const { port } = this.#server.address() as AddressInfo;
    return {
      address: `http://127.0.0.1:${port}/mock`,
      region: 'us-east-1',
      accessKey: 'dummy-key',
      secretKey: 'dummy-secret',
    };
  }

  resetCounts(): void {
    this.counts = noCounts();
    this.mostAtOnce = 0;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  get #habits(): Habits {
    return this.options.habits ?? {};
  }

  #now(): number {
    return (this.options.now ?? Date.now)();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path = '', search] = (incoming.url ?? '').split('?');
    const query = new URLSearchParams(search);
    const names = path.split('/').slice(this.#habits.isBucketInName === true ? 1 : 2);
    const key = decodeURIComponent(names.join('/'));
    const chunks: Buffer[] = [];
    for await (const chunk of incoming as AsyncIterable<Buffer>) chunks.push(chunk);
    const kind = kindOf(incoming.method, key, query);
    const request = { kind, key, query, headers: incoming.headers, body: Buffer.concat(chunks), response };
    const count = this.counts[kind];
    count.requests++;
    count.bytes += request.body.length;
    const { delayMs = 0, before, losesAnswer } = this.options;
    if (delayMs > 0) await sleep(delayMs);
    const answer = (await before?.(request)) ?? this.#answer(request);
    if (answer === 'handled') return;
    if (losesAnswer?.(request) === true) return void response.destroy();
    const body = typeof answer.body === 'object' ? answer.body : Buffer.from(answer.body ?? '');
    count.bytes += body.length;
    const date = new Date(this.#now()).toUTCString();
    response.writeHead(answer.status, { date, 'content-length': body.length, ...answer.headers }).end(body);
  }

  #answer(request: MockRequest): MockAnswer {
    const { kind, key, query } = request;
    const { versions, strayIds } = this.#habits;
    if (kind === 'list')
      return versions === 'unknown' && query.has('versions')
        ? notImplemented
        : { status: 200, body: mockListing(this.objects, query, this.#habits) };
    if (kind === 'put') return this.#put(request);
    if (versions !== undefined && query.has('retention')) return this.#noLocks();
    if (strayIds === 'refused' && query.has('versionId')) return notImplemented;
    const id = strayIds === 'ignored' ? null : query.get('versionId');
    const all = this.objects.of(key);
    const object = id === null ? all[0] : all.find(({ version }) => version === id);
    if (kind === 'delete') {
      if (id === null && versions === undefined)
        all.unshift({ key, version: this.#newId(), bytes: 0, at: this.#now(), isMarker: true });
      else if ((object?.until ?? 0) > this.#now()) return this.#habits.lockRefusal ?? locked;
      else if (object !== undefined) all.splice(all.indexOf(object), 1);
      return { status: 204 };
    }
    if (object === undefined || object.isMarker === true)
      return refusal(404, id === null ? 'NoSuchKey' : 'NoSuchVersion', 'It does not exist.');
    if (kind === 'get') return rangeOf(object, request.headers.range);
    return kind === 'getLock' ? lockOf(object) : this.#setLock(object, request.body.toString());
  }

  #put({ key, headers, body: content }: MockRequest): MockAnswer {
    const { versions, strayIds, ignoresLocks = false, hasRandomEtags = false } = this.#habits;
    const until = Date.parse(String(headers['x-amz-object-lock-retain-until-date'])) || 0;
    if (until > 0 && versions !== undefined && !ignoresLocks) return this.#noLocks();
    const md5 = createHash('md5').update(content).digest();
    if (headers['content-md5'] !== md5.toString('base64')) return refusal(400, 'BadDigest');
    const [id, etag] = [this.#newId(), (hasRandomEtags ? randomBytes(16) : md5).toString('hex')];
    const object = { key, content, etag, bytes: content.length, at: this.#now() };
    if (versions === undefined) this.objects.of(key).unshift({ ...object, version: id, until });
    else this.objects.of(key).splice(0, 1, { ...object, version: 'null' });
    const tellsId = versions === undefined || strayIds !== undefined;
    return { status: 200, headers: { etag: `"${etag}"`, ...(tellsId && { 'x-amz-version-id': id }) } };
  }

  #setLock(object: MockVersion, xml: string): MockAnswer {
    const until = Date.parse(/<RetainUntilDate>([^<]*)/.exec(xml)?.[1] ?? '');
    const { shortensLocks = false, redates = false, lockRefusal = locked } = this.#habits;
    if (until < (object.until ?? 0) && !shortensLocks) return lockRefusal;
    Object.assign(object, { until }, redates && { at: this.#now() });
    return { status: 200 };
  }

  #noLocks(): MockAnswer {
    return this.#habits.versions === 'off' ? lacksLock : notImplemented;
  }

  #newId(): string {
    const { versionIdLength = 32 } = this.#habits;
    return randomBytes(versionIdLength).toString('base64url').slice(0, versionIdLength);
  }
}

function kindOf(method: string | undefined, key: string, query: URLSearchParams): RequestKind {
  if (method === 'DELETE') return 'delete';
  if (query.has('retention')) return method === 'PUT' ? 'setLock' : 'getLock';
  if (method === 'PUT') return 'put';
  return key === '' ? 'list' : 'get';
}

function rangeOf({ content, bytes }: MockVersion, range = ''): MockAnswer {
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(range) ?? [];
  const [start, end] = [Number(first ?? 0), Math.min(bytes, last ? Number(last) + 1 : bytes)];
  if (first !== undefined && start >= bytes) return refusal(416, 'InvalidRange');
  const body = content?.subarray(start, end) ?? Buffer.alloc(end - start);
  return first === undefined
    ? { status: 200, body }
    : { status: 206, body, headers: { 'content-range': `bytes ${start}-${end - 1}/${bytes}` } };
}

const lockOf = ({ until = 0 }: MockVersion): MockAnswer =>
  until === 0
    ? refusal(404, 'NoSuchObjectLockConfiguration')
    : {
        status: 200,
        body: `<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>${new Date(until).toISOString()}</RetainUntilDate></Retention>`,
      };
