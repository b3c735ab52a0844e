import type { Bucket } from '../../contract/backups/vault.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { Content, Listed, ObjectStore, ObjectVersion, PutOptions } from '../objectStore.ts';
import { agreedTime, type StoreClock } from '../objectStore.ts';
import { S3Client, type S3Request } from './s3Client.ts';
import { codeOf, type S3Answer, s3Error } from './s3Errors.ts';
import { pageOf } from './s3Listing.ts';

const isoOf = (time: number): string => new Date(time).toISOString().replace(/\.\d+Z$/, 'Z');
const isUnknown = ({ status }: S3Answer): boolean => status === 501;
const lacksLocks = (answer: S3Answer): boolean =>
  isUnknown(answer) ||
  /^(InvalidRequest|InvalidArgument|InvalidBucketState)$|ObjectLock/.test(codeOf(answer));
/** MinIO refuses with InvalidRequest. */
const isRefusal = (answer: S3Answer): boolean => lacksLocks(answer) || codeOf(answer) === 'AccessDenied';

/** A folder in an S3 bucket. Its locks are in compliance mode, which not even the owner of the account can lift. */
export class S3Store implements ObjectStore {
  readonly #bucket: Bucket;
  readonly #clock: StoreClock;
  readonly #client: S3Client;
  /** Empty, or with a slash at its end. */
  readonly #folder: string;

  constructor(bucket: Bucket, clock: StoreClock, signal?: AbortSignal, pace?: PutOptions['pace']) {
    this.#bucket = bucket;
    this.#clock = clock;
    this.#client = new S3Client(bucket, clock, signal, pace);
    this.#folder = [...bucket.address.split('/').slice(4), ''].join('/');
  }

  async now(): Promise<number> {
    const query = { 'list-type': '2', 'max-keys': '1', prefix: this.#folder };
    const { date = '' } = (await this.#client.call({ method: 'GET', key: '', query })).headers;
    return agreedTime(`The bucket ${this.#bucket.address}`, Date.parse(date), this.#clock);
  }

  async put(
    key: string,
    content: Content,
    { lockUntil, pace, sha256 }: PutOptions = {},
  ): Promise<ObjectVersion> {
    const locked = lockUntil !== undefined && {
      headers: {
        'x-amz-object-lock-mode': 'COMPLIANCE',
        'x-amz-object-lock-retain-until-date': isoOf(lockUntil),
      },
      allows: lacksLocks,
    };
    const answer = await this.#call(
      { key, version: '' },
      { method: 'PUT', content, pace, sha256, ...locked },
    );
    // Listings call it "null" while a bucket has no versions.
    if (answer.status < 300) return { key, version: String(answer.headers['x-amz-version-id'] ?? 'null') };
    throw new MinimeError({
      ...s3Error(this.#bucket, `PUT ${key}`, answer).info,
      kind: 'unsupported',
      message: `The bucket ${this.#bucket.address} does not lock objects.`,
      remedy: 'Use a bucket that was created with object lock.',
    });
  }

  async get(object: ObjectVersion, start: number, end: number): Promise<Buffer> {
    const headers = { Range: `bytes=${start}-${end - 1}` };
    const { body } = await this.#call(object, { method: 'GET', headers, expected: end - start });
    if (body.length === end - start) return body;
    throw new MinimeError({
      kind: 'storage',
      message: `${object.key} does not have the length that was written`,
    });
  }

  async *list(prefix: string): AsyncGenerator<Listed, void> {
    const ask = (query: Record<string, string>): Promise<S3Answer> =>
      this.#client.call({
        method: 'GET',
        key: '',
        // An intruder could choose names that XML cannot hold.
        query: { ...query, prefix: this.#folder + prefix, 'encoding-type': 'url' },
        allows: isUnknown,
      });
    const asked = new Set<string>();
    for (let next: Record<string, string> | undefined = {}; next !== undefined; ) {
      asked.add(JSON.stringify(next));
      let answer = await ask({ versions: '', ...next });
      if (isUnknown(answer)) answer = await ask({ 'list-type': '2', ...next });
      const page = pageOf(answer.body);
      if (page === undefined || asked.has(JSON.stringify(page.next)))
        throw s3Error(this.#bucket, 'a listing', answer);
      for (const each of page.objects)
        if (each.key.startsWith(this.#folder + prefix))
          yield { ...each, key: each.key.slice(this.#folder.length), version: each.version || 'null' };
      next = page.next;
    }
  }

  async lockedUntil(object: ObjectVersion): Promise<number> {
    const { body } = await this.#call(object, {
      method: 'GET',
      query: { retention: '' },
      allows: lacksLocks,
    });
    const xml = body.toString('utf8', 0, 4096);
    const until = Date.parse(/<RetainUntilDate>([^<]*)</.exec(xml)?.[1] ?? '') || 0;
    return xml.includes('<Mode>COMPLIANCE<') ? until : 0;
  }

  async setLock(object: ObjectVersion, until: number): Promise<boolean> {
    const xml = `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>COMPLIANCE</Mode><RetainUntilDate>${isoOf(until)}</RetainUntilDate></Retention>`;
    const { status } = await this.#call(object, {
      method: 'PUT',
      query: { retention: '' },
      content: [Buffer.from(xml)],
      allows: isRefusal,
    });
    return status < 300;
  }

  async remove(object: ObjectVersion): Promise<boolean> {
    const allows = (answer: S3Answer): boolean =>
      isRefusal(answer) || /^NoSuch(Key|Version)$/.test(codeOf(answer));
    return !isRefusal(await this.#call(object, { method: 'DELETE', allows }));
  }

  #call({ key, version }: ObjectVersion, wanted: Omit<S3Request, 'key'>): Promise<S3Answer> {
    const query = { ...wanted.query, ...(version !== '' && { versionId: version }) };
    return this.#client.call({ ...wanted, key: this.#folder + key, query });
  }
}
