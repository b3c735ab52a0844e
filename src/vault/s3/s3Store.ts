import type { Bucket } from '../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { minuteMs } from '../../util/units.ts';
import { probesFolder } from '../names.ts';
import type { Content, Listed, ObjectStore, ObjectVersion, PutOptions } from '../objectStore.ts';
import { agreedTime, bytesOf, type StoreClock } from '../objectStore.ts';
import { ListingProgress } from './listingProgress.ts';
import { S3Client, type S3Request } from './s3Client.ts';
import { codeOf, cutOff, isPlainNo, type S3Answer, s3Error } from './s3Errors.ts';
import { type Page, pageOf } from './s3Listing.ts';

const isoOf = (time: number): string => new Date(time).toISOString().replace(/\.\d+Z$/, 'Z');
const isUnknown = ({ status }: S3Answer): boolean => status === 501;
const lacksLocks = (answer: S3Answer): boolean =>
  isUnknown(answer) ||
  (isPlainNo(answer) &&
    /^(InvalidRequest|InvalidArgument|InvalidBucketState)$|ObjectLock/.test(codeOf(answer)));
/** AWS refuses with AccessDenied, MinIO with InvalidRequest, and Versity with MethodNotAllowed. */
const isRefusal = (answer: S3Answer): boolean => isUnknown(answer) || isPlainNo(answer);

/** A PUT may arrive after we have looked for it and sent it again. Earlier releases did not look at all. */
const mayRepeat = (one: Listed, other: Listed): boolean =>
  one.etag !== other.etag &&
  one.bytes === other.bytes &&
  !(one.isMarker || other.isMarker || one.key.startsWith(probesFolder)) &&
  Math.abs(one.at - other.at) < 15 * minuteMs;
/** One listing compares at most this many objects. More repetitions are no accident. */
const mostComparisons = 100;
/** Encrypted objects differ from their first bytes on. */
const headBytes = 4096;

/** True for XML with this root, or a beginning of it, that lacks its end. */
function isCut({ body }: S3Answer, root: string): boolean {
  const text = body.toString('latin1').trim();
  const isBegun = new RegExp(`^(<\\?[^>]*>\\s*)?(<${root}|(<[^>]*)?$)`).test(text);
  return isBegun && !new RegExp(`</${root}\\w*>$`).test(text.slice(-100));
}

/** A folder in an S3 bucket. Its locks are in compliance mode, which not even the owner of the account can lift. */
export class S3Store implements ObjectStore {
  readonly isBilled = true;
  readonly #bucket: Bucket;
  readonly #clock: StoreClock;
  readonly #client: S3Client;
  /** Empty, or with a slash at its end. */
  readonly #folder: string;
  /** Undefined until a listing has shown it. */
  #listsVersions: boolean | undefined;
  /** False if the ID in the answer to a PUT is in no listing. Garage and R2 make one up. */
  #keepsIds: boolean | undefined;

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
    const mayLook = lockUntil !== undefined || this.#listsVersions !== undefined;
    const arrived = mayLook ? () => this.#arrived(key, content) : undefined;
    const answer = await this.#call(
      { key, version: '' },
      { method: 'PUT', content, pace, sha256, arrived, ...locked },
    );
    if (answer.status < 300) {
      // Listings call it "null" while a bucket has no versions.
      const version = String(answer.headers['x-amz-version-id'] ?? 'null');
      if (version !== 'null' && lockUntil === undefined && this.#listsVersions === true)
        this.#keepsIds ??= (await this.#versionsOf(key))[0]?.version !== 'null';
      return { key, version: this.#hasNoIds ? 'null' : version };
    }
    throw new MinimeError({
      ...s3Error(this.#bucket, `PUT ${key}`, answer).info,
      kind: 'unsupported',
      message: `The bucket ${this.#bucket.address} does not lock objects.`,
      remedy: 'Use a bucket that was created with object lock.',
    });
  }

  async get(object: ObjectVersion, start: number, end: number): Promise<Buffer> {
    const headers = { Range: `bytes=${start}-${end - 1}` };
    const { status, body } = await this.#call(object, { method: 'GET', headers, expected: end - start });
    // A server or a proxy may ignore the range, and send all.
    if (status === 200 && body.length >= end) return body.subarray(start, end);
    if (body.length === end - start) return body;
    throw new MinimeError({
      kind: 'storage',
      message: `${object.key} does not have the length that was written`,
    });
  }

  async *list(prefix: string): AsyncGenerator<Listed, void> {
    const [folder, whole] = [this.#folder, this.#folder + prefix];
    // Storj reads all below the folder for a prefix such as README.txt, unless it may stop at each slash.
    const isTopName = prefix.includes('.') && !prefix.includes('/');
    // An intruder could choose names that XML cannot hold.
    const query = { prefix: whole, 'encoding-type': 'url', ...(isTopName && { delimiter: '/' }) };
    const progress = new ListingProgress(this.#bucket.address);
    let previous: Listed | undefined;
    let comparisons = 0;
    for (let next: Page['next'] = {}; next !== undefined;) {
      const began = this.#clock.now();
      const page: Page = await this.#page({ ...query, ...next });
      const objects = page.objects.filter(({ key }) => key.startsWith(whole));
      next = page.next;
      if (next !== undefined) progress.note(objects.length, Math.max(0, this.#clock.now() - began), next);
      for (const each of objects) {
        each.key = each.key.slice(folder.length);
        each.version ||= 'null';
        if (previous?.key === each.key && mayRepeat(previous, each) && ++comparisons <= mostComparisons)
          if (await this.#beginAlike(previous, each)) each.etag = previous.etag;
        previous = each;
        yield each;
      }
    }
  }

  async lockedUntil(object: ObjectVersion): Promise<number> {
    const { body } = await this.#call(object, {
      method: 'GET',
      query: { retention: '' },
      allows: lacksLocks,
      // Half an answer must not pass for a lock that someone has lifted.
      check: (answer) => {
        if (isCut(answer, '(ObjectLock)?Retention') && !/\/>\s*$/.test(answer.body.toString('latin1')))
          throw cutOff(this.#bucket);
      },
    });
    const xml = body.toString('utf8', 0, 4096);
    const until = Date.parse(/<RetainUntilDate>([^<]*)</.exec(xml)?.[1] ?? '') || 0;
    return xml.includes('<Mode>COMPLIANCE<') ? until : 0;
  }

  async setLock(object: ObjectVersion, until: number, denied?: (cause: string) => void): Promise<boolean> {
    const xml = `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>COMPLIANCE</Mode><RetainUntilDate>${isoOf(until)}</RetainUntilDate></Retention>`;
    const answer = await this.#call(object, {
      method: 'PUT',
      query: { retention: '' },
      content: [Buffer.from(xml)],
      allows: isRefusal,
    });
    if (answer.status === 401 || answer.status === 403)
      denied?.(s3Error(this.#bucket, `PUT ${object.key}?retention`, answer).info.cause ?? '');
    return answer.status < 300;
  }

  async remove(object: ObjectVersion): Promise<boolean> {
    const allows = (answer: S3Answer): boolean =>
      isRefusal(answer) || /^NoSuch(Key|Version)$/.test(codeOf(answer));
    return !isRefusal(await this.#call(object, { method: 'DELETE', allows }));
  }

  get #hasNoIds(): boolean {
    return this.#listsVersions === false || this.#keepsIds === false;
  }

  async #page(query: Record<string, string>): Promise<Page> {
    const ofVersions = this.#listsVersions !== false;
    let page: Page | undefined;
    const answer = await this.#client.call({
      method: 'GET',
      key: '',
      query: { ...(ofVersions ? { versions: '' } : { 'list-type': '2' }), ...query },
      // A store that has listed versions has them, and a listing without them would make every part seem lost.
      allows: (refusal) => ofVersions && this.#listsVersions !== true && isUnknown(refusal),
      check: (given) => {
        page = pageOf(given.body);
        if (page === undefined && isCut(given, 'List')) throw cutOff(this.#bucket);
      },
    });
    const lacksVersions = ofVersions && (isUnknown(answer) || page?.hasVersions === false);
    if (lacksVersions && this.#listsVersions !== true) {
      this.#listsVersions = false;
      return await this.#page(query);
    }
    if (page === undefined || lacksVersions || (page.next && Object.keys(page.next).length === 0))
      throw s3Error(this.#bucket, 'LIST', answer);
    this.#listsVersions = ofVersions;
    return page;
  }

  async #versionsOf(key: string): Promise<Listed[]> {
    const found: Listed[] = [];
    for await (const each of this.list(key)) if (each.key === key && found.push(each) >= 100) break;
    return found;
  }

  /**
   * Finds the object of a PUT whose answer was lost. A second one would be locked and billed too. Where the provider
   * encrypts, it would also get another ETag, and so look like the work of an intruder.
   */
  async #arrived(key: string, content: Content): Promise<S3Answer | undefined> {
    try {
      const [latest] = await this.#versionsOf(key);
      if (latest === undefined || latest.isMarker || latest.bytes !== bytesOf(content)) return undefined;
      for await (const chunk of content) {
        const head = chunk.subarray(0, headBytes);
        if (head.length === 0) continue;
        if (!head.equals(await this.get(latest, 0, head.length))) return undefined;
        break;
      }
      return { status: 200, headers: { 'x-amz-version-id': latest.version }, body: Buffer.alloc(0) };
    } catch (error) {
      if (toErrorInfo(error).kind === 'unreachable') throw error;
      return undefined;
    }
  }

  /**
   * Where the provider encrypts, equal content has different ETags. A key that only watches may not compare, and goes by the
   * size and the time: an intruder would have to overwrite within minutes, and would harm no locked version.
   */
  async #beginAlike(one: Listed, other: Listed): Promise<boolean> {
    const length = Math.min(one.bytes, headBytes);
    try {
      return length === 0 || (await this.get(one, 0, length)).equals(await this.get(other, 0, length));
    } catch (error) {
      const { kind } = toErrorInfo(error);
      // An object that an intruder has made unreadable must not end the listing.
      if (kind === 'unreachable') throw error;
      return kind === 'not-permitted';
    }
  }

  async #call({ key, version }: ObjectVersion, wanted: Omit<S3Request, 'key'>): Promise<S3Answer> {
    const ask = (more: object, allows: S3Request['allows']): Promise<S3Answer> =>
      this.#client.call({
        ...wanted,
        key: this.#folder + key,
        query: { ...wanted.query, ...more },
        ...(allows && { allows }),
      });
    // Earlier releases have stored the IDs that such a store has made up.
    if (version === '' || this.#hasNoIds) return await ask({}, undefined);
    // R2 knows no such parameter. With versions, a deletion without it would hide the object instead.
    const mayLack = wanted.query === undefined && (this.#listsVersions === undefined || version === 'null');
    const answer = await ask(
      { versionId: version },
      (refusal) => (mayLack && isUnknown(refusal)) || wanted.allows?.(refusal) === true,
    );
    return mayLack && isUnknown(answer) ? await ask({}, undefined) : answer;
  }
}
