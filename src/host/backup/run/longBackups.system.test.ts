import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { dayMs } from '../../../util/units.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { blockBytes } from '../images/blocks.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { unfinishedOf } from '../targets/repository/points/points.ts';
import { deletePoint } from '../targets/repository/prune.ts';
import { MemoryDisk } from '../testing/memoryDisk.ts';
import { images, mib, SampleRepository, uuid } from '../testing/sampleRepository.ts';
import { workers } from '../worker/work.ts';

let site;
let fake;
let disks;
/** What the test does to the backup, and what it has seen. */
let vm;

const source = {
  vms: async () => [{ uuid, name: 'web', state: 'running', isBeingRestored: false }],
  definition: async () => ({ kind: 'libvirt', memory: 1, vcpus: 1, disks: [], files: [] }),
  snapshot: async (_vm, { tracked, last }) => {
    const checkpoint = `checkpoint ${++vm.snapshots}`;
    const views = new Map(
      [...disks].map(([target, disk]) => [target, { all: disk.view('all'), changes: disk.view('changes') }]),
    );
    vm.atSnapshot = new Map([...disks].map(([target, { content }]) => [target, Buffer.from(content)]));
    const stop = resolvers();
    return {
      disks: [...disks.keys()].map((target) => ({ target })),
      leftOut: [],
      incremental: new Set(last === vm.checkpoint && vm.tracks ? tracked.keys() : []),
      checkpoint,
      tracked: new Map([...disks.keys()].map((target) => [target, target])),
      consistent: true,
      slicing: { firstMs: vm.firstMs, isCrowded: async () => vm.isCrowded },
      open: async (target, what) => {
        const view = views.get(target)[what];
        const read = async (offset, length, into) => {
          vm.read += length;
          // A MiB takes a second.
          vm.elapsed += (1000 * length) / mib;
          await vm.onRead(what, stop.reject);
          return await view.read(offset, length, into);
        };
        return { ...view, read, close: async () => undefined, destroy: () => undefined };
      },
      watch: (_progress, signal) => {
        signal.addEventListener('abort', () => stop.reject(signal.reason));
        return stop.promise;
      },
      confirm: async () => undefined,
      end: async () => undefined,
      release: async (hasPoint) => {
        if (hasPoint) {
          vm.checkpoint = checkpoint;
          for (const disk of disks.values()) disk.mark();
        }
        vm.afterSnapshot();
      },
    };
  },
};

function resolvers() {
  const made = {};
  made.promise = new Promise((_resolve, reject) => Object.assign(made, { reject }));
  return made;
}

beforeEach(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-long-'));
  fake = new FakeHost(folder);
  site = await SampleRepository.create(join(folder, 'repository'));
  site.keys = await signingKeys(fake.host);
  disks = new Map([['vda', new MemoryDisk(64 * mib)]]);
  const nothing = () => undefined;
  vm = {
    snapshots: 0,
    read: 0,
    elapsed: 0,
    firstMs: dayMs,
    tracks: true,
    onRead: nothing,
    afterSnapshot: nothing,
  };
  return () => rm(folder, { recursive: true });
});

const never = (_ms, signal) => new Promise((_resolve, reject) => signal?.addEventListener('abort', reject));

async function backUp(stop = new AbortController()) {
  fake.now += dayMs;
  vm.read = 0;
  const host = { ...fake.host, clock: { ...fake.host.clock, elapsed: () => vm.elapsed, sleep: never } };
  const work = workers({ host, images, source })['back-up'];
  const done = await work(
    { folder: site.folder, vm: uuid, limit: 0 },
    { signal: stop.signal, onProgress: () => undefined },
  );
  return { ...done, point: (await site.points()).good.at(-1) };
}

async function holdsLastSnapshot(point) {
  const [first] = point.manifest.disks;
  const only = (disk) => ({ ...point, manifest: { ...point.manifest, disks: [disk] } });
  for (const disk of point.manifest.disks)
    if (!(await site.readBack(only(disk))).equals(vm.atSnapshot.get(disk.target))) return false;
  return first !== undefined;
}

const scratchFull = new MinimeError({
  kind: 'storage',
  message: 'The backup was stopped to protect the VM.',
});

describe('the check of the change tracking', () => {
  beforeEach(() => {
    disks.set('vda', new MemoryDisk(16 * mib));
    disks.get('vda').write(0, randomBytes(15 * mib));
  });

  it('reads a like share each night, and has compared all after thirty', async () => {
    await backUp();
    const since = fake.now + dayMs;
    const checked = [];
    let point;
    for (let night = 0; night < 30; night++) {
      let bytes = 0;
      vm.onRead = (what) => void (what === 'all' && (bytes += blockBytes));
      ({ point } = await backUp());
      checked.push(bytes);
      expect(point.manifest.disks[0].read).toEqual({ what: 'changes' });
    }
    expect(checked).toEqual(Array.from({ length: 30 }, () => mib / 2));
    expect(point.manifest.disks[0].wholeAt).toBe(since);
  }, 60_000);

  it.each([
    ['written', (content, at) => content.fill(7, at, at + 512)],
    ['zeroed', (content, at) => content.fill(0, at, at + blockBytes)],
    ['written where there was nothing', (content, at) => content.fill(7, at + 15 * mib, at + 15 * mib + 512)],
  ])('finds a single block that was %s behind its back', async (_how, change) => {
    await backUp();
    change(disks.get('vda').content, 2 * blockBytes);
    const warnings = [];
    let point;
    for (let night = 0; night < 3; night++) {
      const done = await backUp();
      warnings.push(...(done.warnings ?? []));
      ({ point } = done);
    }
    expect(warnings).toEqual([expect.stringContaining('vda had changes that were not tracked')]);
    expect(await holdsLastSnapshot(point)).toBe(true);
  });

  it.each([
    ['is stopped to protect the VM', (stop) => stop(scratchFull)],
    ['cannot read the disk', () => Promise.reject(scratchFull)],
  ])('costs no restore point if it %s, and is repeated', async (_how, trouble) => {
    await backUp();
    disks.get('vda').write(mib, randomBytes(mib));
    vm.onRead = (what, stop) => (what === 'all' ? trouble(stop) : undefined);
    const { point, warnings } = await backUp();
    expect(warnings).toEqual([
      expect.stringMatching(/check for untracked ones has not ended.*protect the VM/),
    ]);
    expect([await holdsLastSnapshot(point), point.manifest.disks[0].check]).toEqual([true, undefined]);
    vm.onRead = () => undefined;
    expect((await backUp()).point.manifest.disks[0]).toMatchObject({
      read: { what: 'changes' },
      check: { done: 1 },
    });
  });
});

describe('a first backup', () => {
  const folders = async () => await readdir(join(site.folder, uuid));
  beforeEach(() => {
    disks.set('vda', new MemoryDisk(96 * mib));
    disks.get('vda').write(0, randomBytes(88 * mib));
    // The guest writes to what has been read, and to what has not.
    vm.afterSnapshot = () => {
      for (const disk of disks.values()) {
        disk.write(vm.snapshots * blockBytes, randomBytes(4096));
        disk.write(disk.content.length - vm.snapshots * mib, randomBytes(4096));
        disk.write(mib + vm.snapshots * blockBytes, Buffer.alloc(blockBytes));
      }
    };
  });

  it('takes a new snapshot whenever the scratch files grow, and makes one point of the last', async () => {
    disks.get('vda').content = disks.get('vda').content.subarray(0, 32 * mib);
    disks.set('vdb', new MemoryDisk(32 * mib));
    disks.get('vdb').write(0, randomBytes(20 * mib));
    vm.isCrowded = true;
    const { point, read, points } = await backUp();
    expect([vm.snapshots > 2, read < 55 * mib, points, await holdsLastSnapshot(point)]).toEqual([
      true,
      true,
      1,
      true,
    ]);
    expect(await folders()).toEqual([point.manifest.name]);
    expect(point.manifest.disks[0]).toMatchObject({ read: { what: 'all' }, image: { parent: null } });
    expect(point.manifest.takes).toBeGreaterThan(51 * mib);
  });

  it.each([
    ['fails', (_stop, fail) => fail(scratchFull)],
    ['is cancelled', (stop) => stop.abort()],
  ])('that %s goes on where it was', async (how, interrupt) => {
    const stop = new AbortController();
    vm.firstMs = how === 'fails' ? 10_000 : dayMs;
    vm.onRead = (_what, fail) => (vm.read > 56 * mib ? interrupt(stop, fail) : undefined);
    await expect(backUp(stop)).rejects.toThrow(/protect the VM|cancelled/);
    expect(await site.points()).toMatchObject({ good: [], bad: [] });
    const { vms } = await workers({ host: fake.host, images }).survey({ folder: site.folder });
    expect(vms).toMatchObject([{ name: 'web', points: 0 }]);
    vm.onRead = () => undefined;
    const { point, read } = await backUp();
    expect([read < 60 * mib, await holdsLastSnapshot(point), await folders()]).toEqual([
      true,
      true,
      [point.manifest.name],
    ]);
  });

  it('is not the only one in slices: so is the whole read after a check has failed', async () => {
    vm.afterSnapshot = () => undefined;
    await backUp();
    disks.get('vda').content.fill(7, 0, 512);
    vm.isCrowded = true;
    const { point, warnings } = await backUp();
    expect([vm.snapshots > 3, await holdsLastSnapshot(point)]).toEqual([true, true]);
    expect(warnings).toEqual([expect.stringContaining('not tracked')]);
  });

  it('ends although its tracking is lost after each slice', async () => {
    Object.assign(vm, { isCrowded: true, tracks: false });
    expect([await holdsLastSnapshot((await backUp()).point), vm.snapshots]).toEqual([true, 2]);
  });

  describe('that is not finished', () => {
    let slice;
    beforeEach(async () => {
      vm.isCrowded = true;
      vm.onRead = (_what, fail) => (vm.snapshots === 3 ? fail(scratchFull) : undefined);
      await backUp().catch(() => undefined);
      slice = unfinishedOf(await site.points()).at(-1);
      Object.assign(vm, { isCrowded: false, onRead: () => undefined });
    });

    it('cannot be passed off as a restore point', async () => {
      await rename(join(slice.folder, 'part.json'), join(slice.folder, 'manifest.json'));
      expect((await site.points()).good).toEqual([]);
    });

    it('is not believed without our signature', async () => {
      await writeFile(join(slice.folder, 'manifest.hmac'), 'f'.repeat(64));
      const { point, read } = await backUp();
      expect([read >= 87 * mib, await holdsLastSnapshot(point), await folders()]).toEqual([
        true,
        true,
        [point.manifest.name],
      ]);
    });

    it('gives its room back when the repository is full', async () => {
      vm.onRead = () => Promise.reject(Object.assign(new Error('no space'), { code: 'ENOSPC' }));
      await expect(backUp()).rejects.toThrow('is full');
      expect(await folders()).toEqual([]);
    });

    it('can be deleted', async () => {
      await deletePoint(site.place.repository, await site.points(), { uuid, name: slice.manifest.name });
      expect(await folders()).toEqual([]);
    });
  });
});
