import { MinimeError, toErrorInfo } from '../contract/errors.ts';
import { minuteMs } from '../util/units.ts';

/** One version of an object. `version` is "null" in a store that has none. */
export interface ObjectVersion {
  key: string;
  version: string;
}

export interface Listed extends ObjectVersion {
  /** A delete marker, which hides the older versions from ordinary listings. */
  isMarker: boolean;
  bytes: number;
  /** Equal for equal content, on most stores. */
  etag: string;
  /** By the store's clock. Some stores move it when a lock is extended. */
  at: number;
}

export interface StoreClock {
  now(): number;
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

/** An object that is too large for memory. Each iteration reads it from its beginning, into buffers of its own. */
export interface LargeContent extends AsyncIterable<Buffer> {
  bytes: number;
  /** Whoever made it knows these, so that it is read only once for each attempt. */
  digests: Record<'md5' | 'sha256', Buffer>;
}

export type Content = readonly Buffer[] | LargeContent;

export interface PutOptions {
  lockUntil?: number | undefined;
  /** Of the content, in hex, if that is known. */
  sha256?: string | undefined;
  /** Resolves when so many more bytes may be sent. */
  pace?: ((bytes: number) => Promise<void>) | undefined;
}

/**
 * Where a vault keeps its files. Times are Unix milliseconds. Calls reject with `unreachable` for trouble that may pass,
 * and with `storage` if a version is missing or the store is full.
 */
export interface ObjectStore {
  /** Of USB disks that take turns: the UUID of this one. */
  readonly disk?: string | undefined;
  /** True if a provider may bill for each page of a listing. */
  readonly isBilled?: boolean;
  /** The most bytes that it takes in one object, if that is less than a part may have. */
  readonly largestObject?: number;
  /** Bytes. Only a folder or a disk of this host tells. */
  free?(): Promise<number>;
  now(): Promise<number>;
  /** Rejects with `unsupported` if it says that it has no locks. Some only pretend. One without versions may refuse a known name with `conflict`. */
  put(key: string, content: Content, options?: PutOptions): Promise<ObjectVersion>;
  /** Exactly these bytes. */
  get(object: ObjectVersion, start: number, end: number): Promise<Buffer>;
  /** All versions and delete markers below a folder. */
  list(prefix: string): AsyncIterable<Listed>;
  /** 0 unless it has a lock that nobody can lift. */
  lockedUntil(object: ObjectVersion): Promise<number>;
  /** False if the store refuses. `denied` gets its answer, if that is about permissions. */
  setLock(object: ObjectVersion, until: number, denied?: (cause: string) => void): Promise<boolean>;
  /** False if the store refuses. With an empty version, a store that has versions only hides the object. */
  remove(object: ObjectVersion): Promise<boolean>;
}

export const bytesOf = (content: Content): number =>
  'bytes' in content ? content.bytes : content.reduce((sum, { length }) => sum + length, 0);

/** For a `put` of a name that may be there already. */
export function unlessTaken(error: unknown): void {
  if (toErrorInfo(error).kind !== 'conflict') throw error;
}

export const clockRemedy = 'Set the clock of this host, or that of the store.';

/** As much as AWS allows for a signature. */
const mostSkewMs = 15 * minuteMs;

/** The time of a store, if that of this machine agrees: a lock with a wrong date cannot be undone. */
export function agreedTime(store: string, told: number, clock: Pick<StoreClock, 'now'>): number {
  const skew = told - clock.now();
  if (Math.abs(skew) <= mostSkewMs) return told;
  throw new MinimeError({
    kind: 'auth-failed',
    message: `${store} has another time than this host.`,
    cause: Number.isNaN(skew)
      ? 'It tells none.'
      : `It is ${Math.round(Math.abs(skew) / minuteMs)} minutes ${skew > 0 ? 'ahead' : 'behind'}.`,
    remedy: clockRemedy,
  });
}
