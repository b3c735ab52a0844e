import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../ports/clock.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { signingKeys } from '../targets/repository/key.ts';
import type { Point } from '../targets/repository/points/points.ts';
import { PointWriter } from '../targets/repository/points/pointWriter.ts';
import { noteVerified } from '../targets/repository/points/verified.ts';
import { prune } from '../targets/repository/prune.ts';
import { images, mib, SampleRepository, signal, uuid } from '../testing/sampleRepository.ts';
import type { Platform } from '../worker/platform.ts';
import { workers } from '../worker/work.ts';
import { type CopyTaskReport, copyLatest } from './copyPoint.ts';
import { inTurn, writerOf } from './inTurn.ts';

describe('a copy of a restore point', () => {
  let from: SampleRepository;
  let to: SampleRepository;
  let platform: Platform;
  let fake: FakeHost;
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-copy-'));
    fake = new FakeHost(folder);
    const { host } = fake;
    // Copying must not read any VM.
    const never = () => Promise.reject(new Error('a VM was touched'));
    platform = {
      host,
      images,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    };
    from = await SampleRepository.create(join(folder, 'from'));
    to = await SampleRepository.create(join(folder, 'to'));
    from.keys = await signingKeys(host);
    to.keys = from.keys;
    return () => rm(folder, { recursive: true });
  });
  const copy = (): Promise<CopyTaskReport> =>
    copyLatest(platform, uuid, {
      ...{ from: from.folder, to: to.folder, limit: 0, signal, onProgress: () => undefined },
    });
  const mustHold = async (point: Point): Promise<void> =>
    expect((await to.readBack(point)).equals(from.disk.content)).toBe(true);

  it('equals the original, and reads only what is not there yet', async () => {
    from.content = { xml: '<domain>web</domain>', nvram: Buffer.from('variables'), tpm: [] };
    from.disk.write(0, randomBytes(2 * mib));
    const original = await from.backUp();
    const first = await copy();
    expect(first).toMatchObject({ made: true, read: 2 * mib });
    expect(first.point.manifest).toMatchObject({
      name: original.manifest.name,
      files: original.manifest.files,
      checkpoint: null,
    });
    await mustHold(first.point);
    expect(await copy()).toMatchObject({ made: false, read: 0 });

    // One point is not copied, so the next copy holds the changes of both.
    from.disk.write(mib, randomBytes(4096));
    await from.backUp();
    from.disk.write(SampleRepository.diskSize - 4096, randomBytes(4096));
    await from.backUp();
    const second = await copy();
    expect(second.read).toBe(64 * 1024 + 4096);
    expect(second.point.manifest.disks[0]?.stored).toBe(8192);
    await mustHold(second.point);
    expect((await to.points()).good).toHaveLength(2);
  });

  it('is also made if an earlier one is from the future: the clock was set back since', async () => {
    fake.now = from.at;
    from.at += 365 * 86_400_000;
    await from.backUp();
    expect(await copy()).toMatchObject({ made: true });
    expect(await copy()).toMatchObject({ made: false });
    from.at = fake.now;
    const { manifest } = await from.backUp();
    expect(await copy()).toMatchObject({ made: true, point: { manifest: { name: manifest.name } } });
    expect(await copy()).toMatchObject({ made: false });
  });

  it('is not made from a damaged point, nor into the same repository', async () => {
    await expect(copy()).rejects.toThrow('no restore point of this VM');
    from.disk.write(0, randomBytes(mib));
    const { folder } = await from.backUp();
    await rm(join(folder, 'vda.qcow2'));
    await expect(copy()).rejects.toThrow('is missing');
    expect(await to.points()).toEqual({ good: [], bad: [] });
    to = from;
    await expect(copy()).rejects.toThrow('are the same repository');
  });

  it('is made again after the next backup if the last point was damaged', async () => {
    from.disk.write(0, randomBytes(mib));
    const { folder, manifest } = await from.backUp();
    const path = join(folder, 'vda.qcow2');
    const image = await readFile(path);
    image.fill(0, image.indexOf(from.disk.content.subarray(0, 4096)), image.length);
    await writeFile(path, image);
    // A verification has found another disk damaged.
    const verified = { at: 1, problems: ['The disk vdb is damaged.'], damaged: ['vdb'] };
    await noteVerified(from.place.repository, { uuid, name: manifest.name }, verified);
    await expect(copy()).rejects.toThrow('not what was backed up');
    expect((await from.points()).good[0]?.verified?.damaged).toEqual(['vdb', 'vda']);
    await from.backUp('all');
    await mustHold((await copy()).point);
  });

  it('deletes no earlier one if the retention was changed while it was made', async () => {
    for (let count = 0; count < 3; count++) await to.backUp('all', { full: true });
    from.at += 86_400_000;
    const retention = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };
    const at = { folder: from.folder, vm: uuid, toFolder: to.folder, limit: 0 };
    const onProgress = (): void => void (fake.now += 120_000);
    const copyNext = async () => {
      from.disk.write(0, randomBytes(4096));
      await from.backUp();
      return await workers(platform).copy({ ...at, retention }, { signal, onProgress });
    };
    fake.documents.set('backups-1', JSON.stringify({ editedAt: fake.now + 1 }));
    expect(await copyNext()).toMatchObject({ points: 4, deleted: 0 });
    expect(await copyNext()).toMatchObject({ points: 1, deleted: 4 });
  });

  it('leaves a backup to the same repository alone, and is made after it', async () => {
    from.disk.write(0, randomBytes(mib));
    await from.backUp();
    const { clock } = fake.host;
    clock.sleep = (ms, stop) => systemClock.sleep(ms / 1000, stop);
    const { repository } = to.place;
    const turn = { clock, signal, writer: await writerOf(fake.host, 'backup') };
    const backedUp = await inTurn(repository, uuid, turn, async () => {
      const writer = await PointWriter.begin(to.place, { full: false, signal });
      const disk = await to.fill(writer, 'all');
      await expect(copy()).rejects.toMatchObject({ kind: 'busy' });
      return await to.publish(writer, disk);
    });
    expect((await to.points()).good.map(({ manifest }) => manifest)).toEqual([backedUp.manifest]);
    from.at = to.at;
    await from.backUp();
    await mustHold((await copy()).point);
  });

  it('is not made if another host has made it while this one waited', async () => {
    await from.backUp();
    const { repository } = to.place;
    const reach: Platform['reach'] = async () => ({
      ...repository,
      takeTurn: async (...given) => {
        if ((await to.points()).good.length === 0) await to.backUp();
        return await repository.takeTurn(...given);
      },
    });
    const options = { from: from.folder, to: 'ssh://backup@nas/srv', limit: 0, signal };
    const copying = copyLatest({ ...platform, reach }, uuid, { ...options, onProgress: () => undefined });
    expect(await copying).toMatchObject({ made: false });
    expect((await to.points()).good).toHaveLength(1);
  });

  it('is complete even if the source would no longer keep the point', async () => {
    from.disk.write(0, randomBytes(mib));
    await from.backUp();
    const onlyLast = { last: 1, days: 0, weeks: 0, months: 0, years: 0 };
    const deleted: number[] = [];
    const clean = async (): Promise<void> => {
      deleted.push((await prune(await from.points(), onlyLast, fake.now)).length);
    };
    const { repository } = to.place;
    const reach: Platform['reach'] = async () => ({
      ...repository,
      // As if another backup was made, and old points deleted, while this copy is being made.
      begin: async (...given) => {
        const draft = await repository.begin(...given);
        return {
          ...draft,
          bases: draft.bases,
          disk: async (...disk) => {
            await from.backUp('all', { full: true });
            await clean();
            return await draft.disk(...disk);
          },
          freeName: draft.freeName.bind(draft),
          add: draft.add.bind(draft),
          publish: draft.publish.bind(draft),
          abandon: draft.abandon.bind(draft),
        };
      },
    });
    platform = { ...platform, reach };
    const options = { from: from.folder, to: 'ssh://backup@nas/srv', limit: 0, signal };
    const { point } = await copyLatest(platform, uuid, { ...options, onProgress: () => undefined });
    await mustHold(point);
    await clean();
    expect(deleted).toEqual([0, 1]);
  });
});
