import { MinimeError } from '../../../../../contract/errors.ts';
import type {
  Content,
  Listed,
  ObjectStore,
  ObjectVersion,
  PutOptions,
} from '../../../../../vault/objectStore.ts';
import { sha256 } from '../../repository/points/manifest.ts';

export interface Kept extends Listed {
  content: Buffer;
  until: number;
}

/** A bucket with versions and locks, in virtual time. Like Ceph and SeaweedFS, it dates an object anew when its lock is extended. */
export class MemoryStore implements ObjectStore {
  time = Date.parse('2026-12-17T02:00:00Z');
  objects: Kept[] = [];
  hasLocks = true;
  /** Called before and after each change, and may throw. */
  onStep: () => void = () => undefined;
  onRemove: (object: ObjectVersion) => void = () => undefined;
  /** The bytes that were downloaded, and the objects that were listed below `data/`. */
  counts = { downloaded: 0, listed: 0 };
  #versions = 0;

  async now(): Promise<number> {
    return this.time;
  }

  async put(key: string, content: Content, { lockUntil = 0 }: PutOptions = {}): Promise<ObjectVersion> {
    const chunks: Buffer[] = [];
    for await (const chunk of content) chunks.push(chunk);
    this.onStep();
    const { version } = this.#add(key, Buffer.concat(chunks), lockUntil);
    this.onStep();
    return { key, version };
  }

  async get(object: ObjectVersion, start: number, end: number): Promise<Buffer> {
    const { content } = this.find(object);
    if (end > content.length) throw new MinimeError({ kind: 'storage', message: 'It is shorter.' });
    this.counts.downloaded += end - start;
    return Buffer.from(content.subarray(start, end));
  }

  async *list(prefix: string): AsyncGenerator<Listed, void> {
    for (const { content: _content, ...object } of this.objects
      .filter(({ key }) => key.startsWith(prefix))
      .reverse()
      .sort((one, other) => one.key.localeCompare(other.key))) {
      if (object.key.startsWith('data/')) this.counts.listed++;
      yield object;
    }
  }

  async lockedUntil(object: ObjectVersion): Promise<number> {
    return this.find(object).until;
  }

  async setLock(object: ObjectVersion, until: number): Promise<boolean> {
    this.onStep();
    if (until < this.find(object).until) return false;
    Object.assign(this.find(object), { until, at: this.time });
    this.onStep();
    return true;
  }

  async remove(object: ObjectVersion): Promise<boolean> {
    this.onStep();
    this.onRemove(object);
    if (object.version === '') this.#add(object.key, Buffer.alloc(0), 0).isMarker = true;
    else if (this.hasLocks && this.find(object).until > this.time) return false;
    this.objects = this.objects.filter(({ version }) => version !== object.version);
    this.onStep();
    return true;
  }

  find({ key, version }: ObjectVersion): Kept {
    const found = this.objects.find((each) => each.version === version && each.key === key);
    if (found === undefined) throw new MinimeError({ kind: 'storage', message: `${key} is missing.` });
    return found;
  }

  #add(key: string, content: Buffer, until: number): Kept {
    const version = `v${++this.#versions}`;
    const kept = {
      key,
      version,
      content,
      until,
      isMarker: false,
      bytes: content.length,
      etag: sha256(content),
      at: this.time,
    };
    this.objects.push(kept);
    return kept;
  }
}
