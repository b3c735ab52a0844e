import type { Area } from '../../host/ports/vmware.ts';

const grainBytes = 4096;
const areaBytes = 64 * 1024;

/** What all links of one disk have in common. */
export interface Disk {
  uuid: string;
  /** Undefined while changes are not tracked. A new epoch knows nothing of earlier ones. */
  epoch: number | undefined;
  /** Marks what is written now. Each change ID that is given out ends a step. */
  step: number;
  /** Tracking misses what is written now. */
  lies: boolean;
}

/** A sparse disk, or the delta of a snapshot. */
export class Link {
  readonly disk: Disk;
  parent: Link | undefined;
  /** Its descriptor. */
  path: string;
  size: number;
  /** When it was last written over SFTP, in Unix milliseconds but to the second. */
  writtenAt = 0;
  /** Readers and clones that have it open. */
  readers = 0;
  readonly #grains = new Map<number, { data: Buffer; step: number }>();
  /** Writes of guests, carried out only if somebody reads. Most disks are never read. */
  #deferred: (() => void)[] = [];

  constructor(disk: Disk, path: string, size: number, parent?: Link) {
    this.disk = disk;
    this.path = path;
    this.size = size;
    this.parent = parent;
  }

  /** This link first, the base last. */
  get chain(): Link[] {
    return [this, ...(this.parent?.chain ?? [])];
  }

  get hasDeferred(): boolean {
    return this.chain.some((link) => link.#deferred.length > 0);
  }

  get grains(): Map<number, { data: Buffer; step: number }> {
    const deferred = this.#deferred;
    this.#deferred = [];
    for (const write of deferred) write();
    return this.#grains;
  }

  defer(write: () => void): void {
    this.#deferred.push(write);
  }

  read(offset: number, length: number): Buffer {
    const bytes = Buffer.alloc(length);
    const layers = this.chain.map((link) => link.grains);
    for (let index = Math.floor(offset / grainBytes); index * grainBytes < offset + length; index++) {
      const at = index * grainBytes - offset;
      const grain = layers.find((grains) => grains.has(index))?.get(index);
      grain?.data.copy(bytes, Math.max(0, at), Math.max(0, -at));
    }
    return bytes;
  }

  write(offset: number, bytes: Buffer, step = this.disk.lies ? 0 : this.disk.step): void {
    const end = Math.min(this.size, offset + bytes.length);
    for (let index = Math.floor(offset / grainBytes); index * grainBytes < end; index++) {
      const at = offset - index * grainBytes;
      const data = this.read(index * grainBytes, grainBytes);
      bytes.copy(data, Math.max(0, at), Math.max(0, -at));
      this.#grains.set(index, { data, step: Math.max(step, this.#grains.get(index)?.step ?? 0) });
    }
  }

  /** Takes over what `other` itself holds. Grains are never changed in place, so both can share them. */
  absorb(other: Link): void {
    const { grains } = this;
    for (const [index, { data, step }] of other.grains)
      grains.set(index, { data, step: Math.max(step, grains.get(index)?.step ?? 0) });
    this.size = other.size;
  }

  /** What was written after `step`, in the whole chain. */
  areas(step = -1): Area[] {
    const starts = new Set<number>();
    for (const { grains } of this.chain)
      for (const [index, grain] of grains)
        if (grain.step > step) starts.add(Math.floor((index * grainBytes) / areaBytes) * areaBytes);
    const areas: Area[] = [];
    for (const start of [...starts].sort((a, b) => a - b)) {
      const length = Math.min(areaBytes, this.size - start);
      const last = areas.at(-1);
      if (last !== undefined && last.start + last.length === start) last.length += length;
      else areas.push({ start, length });
    }
    return areas;
  }
}

/** Each disk has its own, as on a real host. */
export const changeIdOf = ({ uuid, epoch, step }: Disk): { changeId?: string } =>
  epoch === undefined ? {} : { changeId: `${trackingId(uuid, epoch)}/${step}` };

export const trackingId = (uuid: string, epoch: number): string => `52 ${uuid.slice(-12)} ${epoch}`;
