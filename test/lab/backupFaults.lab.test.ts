import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BackupSite } from './backup/site.ts';
import { Chain, expectImage, today, unlimited } from './chains/chain.ts';
import { ChangingVm, changedBytes } from './chains/changingVm.ts';
import { seed } from './chains/dice.ts';
import {
  diskFillsUp,
  type Fault,
  fullDisk,
  type Moment,
  powerCut,
  type Scene,
  type Victim,
} from './chains/faults.ts';
import { type FileSystem, fileSystems, Storage } from './chains/storage.ts';

/** The storage loses its power or fills up while the built program writes to it. `MINIME_FAULTS` repeats the faults of later backups. */

const repeats = Number(process.env.MINIME_FAULTS ?? 1);
/** Of each of the three areas of a disk. */
const largeMib = 110;
const longestChain = 30;
/** In this order, since what a power cut leaves behind is room for the next backup. */
const faults = [fullDisk, powerCut];

let site: BackupSite;
beforeAll(async () => {
  console.log(`To repeat these faults: TEST_SEED=${seed}`);
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'bfaults');
});
afterAll(() => site?.lab.down());

interface Stage extends Scene {
  vm: ChangingVm;
  chain: Chain;
}

async function prepare(type: FileSystem, areaMib?: number): Promise<Stage> {
  const storage = await Storage.make(site, type);
  const vm = await ChangingVm.start(site, areaMib);
  const chain = new Chain(site, vm, storage);
  await chain.init();
  return { site, storage, vm, chain, dice: vm.dice };
}

/** `command` makes a point in the chain: by default a backup. Resolves with true if the fault made it fail. */
async function strike(
  stage: Stage,
  fault: Fault,
  moment: Moment,
  command?: Victim['command'],
): Promise<boolean> {
  const { vm, chain } = stage;
  const { length } = await chain.published();
  const victim: Victim = {
    command: command ?? ['run', vm.name, '-r', chain.place, ...unlimited],
    bytes: length === 0 ? vm.dataBytes : changedBytes,
    isPublished: async () => (await chain.published()).length > length,
  };
  const hasSucceeded = await fault(stage, victim, moment);
  const added = await chain.newPoints();
  expect(added.length).toBeOneOf(hasSucceeded ? [1] : [0, 1]);
  await chain.expectImages();
  return !hasSucceeded;
}

/** The next backup works, and a power cut just after it loses nothing. */
async function expectToContinue({ vm, chain, storage, dice }: Stage): Promise<void> {
  if (dice.isHeads()) await vm.change();
  await chain.backUp();
  expect(await chain.drafts()).toEqual([]);
  await storage.cutPower(dice.isHeads());
  await storage.powerOn();
  expect(await chain.newPoints()).toEqual([]);
  await chain.expectImages();
}

describe.each(fileSystems)('on %s', (type) => {
  test('a power cut of these tests loses what was not flushed', async () => {
    const storage = await Storage.make(site, type);
    const [flushed, other] = [`${storage.folderHere}/flushed`, `${storage.folderHere}/other`];
    await writeFile(flushed, 'data', { flush: true });
    await writeFile(other, 'data');
    await storage.cutPower(true);
    await storage.powerOn();
    expect(await readFile(flushed, 'utf8')).toBe('data');
    expect(await readFile(other, 'utf8')).not.toBe('data');
  });

  test.each(['local', 'served'])('%s backups publish only right points, and continue', async (how) => {
    const stage = await prepare(type);
    const { vm, chain } = stage;
    if (how === 'served') await chain.serveWith(today);
    const hasFailed = new Set<Fault>();
    const changeAndStrike = async (fault: Fault, moment: Moment): Promise<void> => {
      await vm.change();
      if (await strike(stage, fault, moment)) hasFailed.add(fault);
    };
    for (const fault of faults) await changeAndStrike(fault, 'midway');
    await expectToContinue(stage);
    for (const fault of faults) {
      // A fault may come too late by chance.
      for (let round = 0; round < repeats || (round < 5 && !hasFailed.has(fault)); round++) {
        await changeAndStrike(fault, 'at the end');
        await changeAndStrike(fault, 'midway');
        await expectToContinue(stage);
      }
    }
    expect(hasFailed.size).toBe(faults.length);
    await chain.expectRestores();
  });

  test('so does a first backup that is large enough for several threads and flushes', async () => {
    const stage = await prepare(type, largeMib);
    for (const fault of [diskFillsUp, powerCut]) await strike(stage, fault, 'midway');
    await strike(stage, powerCut, 'at the end');
    await expectToContinue(stage);
    await stage.chain.expectRestores();
  });

  test('so does the backup that ends a full chain of overlays', async () => {
    const first = await prepare(type, 4);
    const { vm, chain } = first;
    await chain.backUp();
    // XFS gets overlays only from a repository that was moved there.
    const detour = await first.storage.copiedTo('ext4');
    for (let points = 1; points < longestChain; points++) {
      if (points % 10 === 0) await vm.change();
      await chain.backUp();
    }
    const stage = { ...first, storage: await detour.copiedTo(type) };
    await vm.change();
    for (const fault of faults) await strike(stage, fault, 'midway');
    await expectToContinue(stage);
    await chain.vmcl(today, 'verify');
    await chain.vmcl(today, 'prune', '--last', '1', '--yes');
    expect((await chain.published()).length).toBeLessThanOrEqual(faults.length + 1);
    await chain.expectRestores();
  });

  test('so do copies', async () => {
    const stage = await prepare(type);
    const { vm, chain } = stage;
    const source = new Chain(site, vm, vm);
    await source.init();
    const copy: Victim['command'] = ['copy', vm.name, '-r', source.place, '--to', chain.place];
    for (let round = 0; round <= repeats; round++) {
      for (const fault of faults) {
        await vm.change();
        await source.backUp();
        await strike(stage, fault, 'midway', copy);
      }
      await site.mustVmcl(...copy);
      await chain.newPoints();
      expect(await chain.published()).toContain((await source.published()).at(-1));
    }
    await chain.expectImages();
    await chain.expectRestores();
  });

  test('a restored disk has its name only if it is whole', async () => {
    const stage = await prepare(type, largeMib / 2);
    const { vm, storage, dice } = stage;
    const source = new Chain(site, vm, vm);
    await source.init();
    await source.backUp();
    for (const fault of [diskFillsUp, powerCut]) {
      for (const moment of ['midway', 'at the end'] as const) {
        const format = dice.isHeads() ? 'raw' : 'qcow2';
        const [into, image] = [
          `${storage.folder}/restored`,
          `${storage.folderHere}/restored/${vm.name}-vda.${format}`,
        ];
        await site.shell(`rm -rf ${into} && mkdir ${into} && sync --file-system ${into}`);
        const command: Victim['command'] = [
          'restore',
          vm.name,
          '-r',
          source.place,
          '--into',
          into,
          '--format',
          format,
        ];
        const victim = {
          command,
          bytes: vm.dataBytes,
          isPublished: () => Promise.resolve(existsSync(image)),
        };
        if (!(await fault(stage, victim, moment)) && !existsSync(image)) await site.mustVmcl(...command);
        await expectImage(image, vm.content);
      }
    }
  });
});

test.each(['local', 'served'])(
  'a %s merge loses nothing, wherever the power fails or the disk fills up',
  async (how) => {
    const stage = await prepare('ext4', 6);
    const { vm, chain, storage, dice } = stage;
    if (how === 'served') await chain.serveWith(today);
    const backUp = async (): Promise<void> => {
      vm.writesText = dice.below(4) > 0;
      await vm.change();
      await chain.backUp();
    };
    for (let count = 0; count < 3; count++) await backUp();
    let cutOff = 0;
    for (let round = 0; round < 4 * repeats || (round < 20 && cutOff < 2); round++) {
      const fault = round % 2 === 0 ? powerCut : diskFillsUp;
      const point = (await chain.published())[dice.below(2)];
      // With little room, a merge takes many rounds, so the fault falls into any step of one.
      if (fault === powerCut) await storage.fill(2 ** 20);
      let strikesAt;
      const isPublished = async () => {
        if ((await chain.parts()).length > 0)
          strikesAt ??= performance.now() + dice.below(fault === powerCut ? 600 : 50);
        return performance.now() > strikesAt;
      };
      const command = ['delete', vm.name, point, '-r', chain.place, '--yes'];
      await fault(stage, { command, bytes: changedBytes, isPublished }, 'at the end');
      if (fault === powerCut) await storage.makeRoom();
      if ((await chain.parts()).length > 0) cutOff++;
      await chain.forgetIfGone(point);
      expect(await chain.newPoints()).toEqual([]);
      await chain.expectImages();
      await chain.vmcl(today, 'verify');
      // The next backup builds on the chain as it is, and finishes the merge.
      await backUp();
      expect(await chain.parts()).toEqual([]);
    }
    expect(cutOff).toBeGreaterThan(1);
    await chain.expectImages();
    await chain.expectRestores();
  },
);
