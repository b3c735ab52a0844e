import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import type { Host } from '../../../../host.ts';
import type { ClaimedDevice } from '../../../../ports/volumes.ts';
import type { JobTarget } from '../../../images/jobs/job.ts';
import type { Progress } from '../../../progress.ts';
import { progressOf, type Source } from '../../../targets/repository/images/readChecked.ts';
import { type DiskFile, mustHaveRoom, restoreFiles } from '../../diskFiles.ts';
import { notPastDamage, readForRestore } from '../../gaps.ts';
import { type MediumFile, restoreMedia } from '../media.ts';
import { DeviceFiller } from './fillDevice.ts';
import { claimedElsewhere, freeDevice, volumesOf } from './freeDevice.ts';
import { volumeBytes } from './newVolume.ts';
import { unfinishedMark } from './unfinished.ts';

/** udev may have a new device open for a moment, which keeps LVM and the kernel from removing it. */
const removalPausesMs = [0, 1000, 3000];

interface Opened {
  file: DiskFile;
  claimed: ClaimedDevice;
  filler: DeviceFiller;
}

const isNew = ({ device }: DiskFile): boolean => device !== undefined && 'newVolume' in device;
const holdsData = ({ device }: DiskFile): boolean =>
  device !== undefined && 'holdsData' in device && device.holdsData;

/**
 * Restores disks to files, new volumes and devices, all or none. What can be undone comes first, and a device that holds
 * anything is touched only after its disk has been read once without damage.
 */
export class DiskWriting {
  readonly #host: Host;
  readonly #source: Source;
  readonly #files: readonly DiskFile[];
  readonly #opened: Opened[] = [];
  readonly #created: DiskFile[] = [];
  readonly #guards: { dismiss(): Promise<void> }[] = [];
  readonly #overwritten: string[] = [];
  #isComplete = false;

  constructor(host: Host, source: Source, files: readonly DiskFile[]) {
    this.#host = host;
    this.#source = source;
    this.#files = files;
  }

  /** If it rejects, no new file or volume remains, except for the unfinished images of a vault. */
  async write(onProgress: (progress: Progress) => void, media: readonly MediumFile[] = []): Promise<void> {
    const plain = this.#files.filter(({ device }) => device === undefined);
    const onDevices = this.#files.filter(({ device }) => device !== undefined);
    const used = this.#files.find(holdsData);
    if (used !== undefined && this.#source.pastDamage !== undefined)
      throw notPastDamage(
        `overwrite ${used.path}, which holds data`,
        'Choose a folder, a pool, or an empty device.',
      );
    const meter = new Meter([...this.#files, ...this.#files.filter(holdsData)], onProgress);
    try {
      try {
        // What could fail at once is tried before hours of copying.
        if (onDevices.length > 0) await this.#mustFit(plain);
        for (const file of onDevices) await this.#open(file);
        let last = 0;
        const onFiles = ({ disk, read }: Progress): void => {
          meter.add(disk, read - last);
          last = read;
        };
        await restoreMedia(this.#source, media, () =>
          restoreFiles(this.#source, plain, onFiles, () => this.#writeDevices(meter)),
        );
      } finally {
        for (const { claimed } of this.#opened) await claimed.close().catch(() => undefined);
        for (const guard of this.#guards) await guard.dismiss();
      }
    } catch (error) {
      throw await this.undo(error);
    }
    await this.#announce(plain);
  }

  /** Removes the new volumes. Resolves with the error, to which it adds what could not be undone. */
  async undo(error: unknown): Promise<unknown> {
    const left = this.#overwritten.map((path) =>
      this.#isComplete
        ? `${path} holds the whole restored disk.`
        : `${path} is partly overwritten, and holds no usable disk.`,
    );
    for (const file of this.#created.splice(0).reverse()) left.push(...(await this.#remove(file)));
    if (left.length === 0) return error;
    const info = toErrorInfo(error);
    const rest = (text = ''): string => text.replace(/ ?Nothing was changed\./, '').trim();
    return new MinimeError({
      ...info,
      message: `${rest(info.message)} ${left.join(' ')}`,
      remedy: rest(info.remedy) || undefined,
    });
  }

  #mustFit(plain: readonly DiskFile[]): Promise<void> {
    const { images } = this.#source;
    return mustHaveRoom(
      this.#source,
      plain.map((file) => ({ ...file, path: images.at(file.path) })),
    );
  }

  async #open(file: DiskFile): Promise<void> {
    const { path, disk, pool = '', device } = file;
    const volumes = volumesOf(this.#host);
    this.#source.signal.throwIfAborted();
    if (device !== undefined && 'newVolume' in device) {
      await volumes.create(pool, device.newVolume, volumeBytes(disk.size));
      this.#created.push(file);
      this.#guards.push(volumes.guard(pool, device.newVolume));
    }
    const claimed = await volumes.claim(path);
    if (claimed === undefined) throw claimedElsewhere(path);
    const filler = new DeviceFiller(claimed, this.#source.signal);
    this.#opened.push({ file, claimed, filler });
    if (claimed.size < disk.size) throw changed(path, `has only ${claimed.size} of ${disk.size} bytes`);
    if (isNew(file)) await filler.begin(await unfinishedMark(this.#host, path));
  }

  async #writeDevices(meter: Meter): Promise<void> {
    const named = this.#opened.filter(({ file }) => !isNew(file));
    for (const each of this.#opened) if (isNew(each.file)) await this.#fill(each, meter);
    for (const { file } of named)
      if (holdsData(file)) await this.#read(file, { write: async () => undefined }, meter);
    // Hours may have passed since the devices were found free.
    for (const { file } of named) await this.#mustStillBeFree(file);
    for (const each of named) {
      this.#source.signal.throwIfAborted();
      this.#overwritten.push(each.file.path);
      await each.filler.begin();
      await this.#fill(each, meter);
    }
    for (const { filler } of this.#opened) await filler.finish();
    this.#isComplete = true;
  }

  async #mustStillBeFree({ path, disk, device }: DiskFile): Promise<void> {
    const { number } = await freeDevice(this.#host, path, disk);
    if (device !== undefined && 'number' in device && device.number !== number)
      throw changed(path, 'leads to another device now');
  }

  async #fill({ file, filler }: Opened, meter: Meter): Promise<void> {
    await filler.punch();
    // If the device cannot zero itself, that takes about as long as the copy.
    const weight = filler.needsScrub ? 0.5 : 1;
    await this.#read(file, { write: (job) => filler.write(job) }, meter, weight);
    await filler.patch(file.patches);
    let last = 0;
    await filler.scrub((share) => {
      meter.add(file.disk.target, (share - last) * file.disk.size * (1 - weight));
      last = share;
    });
  }

  #read({ disk }: DiskFile, to: JobTarget, meter: Meter, weight = 1): Promise<void> {
    return readForRestore(this.#source, disk, to, {
      onRead: progressOf((bytes) => meter.add(disk.target, bytes * weight)),
    });
  }

  /** Resolves with what the admin must do if the volume stays. */
  async #remove({ pool = '', device }: DiskFile): Promise<string[]> {
    const name = device !== undefined && 'newVolume' in device ? device.newVolume : '';
    let why = '';
    for (const pauseMs of removalPausesMs) {
      await this.#host.clock.sleep(pauseMs);
      try {
        await volumesOf(this.#host).remove(pool, name);
        return [];
      } catch (error) {
        why = toErrorInfo(error).message;
      }
    }
    return [`The new volume ${name} is left: ${why} Remove it: virsh vol-delete --pool ${pool} ${name}`];
  }

  /** libvirt lists a new file as a volume only once it has read the pool again. The VM does not depend on that. */
  async #announce(plain: readonly DiskFile[]): Promise<void> {
    for (const pool of new Set(plain.flatMap((file) => file.pool ?? [])))
      await this.#host.volumes
        ?.refresh(pool)
        .catch((error: unknown) => this.#host.log.warn({ error, pool }, 'cannot refresh a storage pool'));
  }
}

const changed = (path: string, how: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} ${how}.`,
    remedy: 'Nothing was changed. Look at the storage, and restore again.',
  });

/** Adds up the progress of all passes over the disks. */
class Meter {
  readonly #total: number;
  readonly #onProgress: (progress: Progress) => void;
  #done = 0;

  constructor(passes: readonly DiskFile[], onProgress: (progress: Progress) => void) {
    this.#total = passes.reduce((sum, { disk }) => sum + disk.size, 0);
    this.#onProgress = onProgress;
  }

  add(disk: string, bytes: number): void {
    this.#done = Math.min(this.#total, this.#done + bytes);
    this.#onProgress({ disk, share: this.#done / this.#total, read: Math.round(this.#done) });
  }
}
