import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { BackupSite } from './backup/site.ts';
import { Chain, today } from './chains/chain.ts';
import { ChangingVm, changedBytes } from './chains/changingVm.ts';
import { seed } from './chains/dice.ts';
import { type FileSystem, fileSystems, Storage } from './chains/storage.ts';
import { sharedMountPoint } from './names.ts';
import { buildEarlierRelease, earlierReleases, programOf } from './update/earlierRelease.ts';

/** During an update, hosts and backup machines of two releases work on the same restore points. */

/** This is today's program in a cluster with a host that knows only format 1. This lab has only one host to ask. */
const inFormat1 = `${sharedMountPoint}/mixed.cjs`;
const withEarlierHost = {
  name: 'earlier-host',
  setup: (plugin) =>
    plugin.onLoad({ filter: /hostsFormats\.ts$/ }, () => ({
      contents: 'export const allHostsKnowFormat2 = async () => false;',
    })),
};

let site: BackupSite;
beforeAll(async () => {
  console.log(`To repeat these changes: TEST_SEED=${seed}`);
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'breleases');
  await buildHostProgram(join(site.lab.sharedDirectory, 'mixed.cjs'), { plugins: [withEarlierHost] });
  for (const release of earlierReleases) {
    await buildEarlierRelease(release);
    await copyFile(programOf(release), join(site.lab.sharedDirectory, `${release.commit}.cjs`));
  }
});
afterAll(() => site?.lab.down());

async function begin(
  type: FileSystem,
  program: string,
): Promise<{ vm: ChangingVm; chain: Chain; storage: Storage }> {
  const vm = await ChangingVm.start(site);
  const storage = await Storage.make(site, type);
  const chain = new Chain(site, vm, storage);
  await chain.init(program);
  return { vm, chain, storage };
}

async function expectIncrement(vm: ChangingVm, chain: Chain, program: string): Promise<void> {
  await vm.change();
  const { disks, stored } = await chain.backUp(program);
  expect({ program, ...disks[0]?.read }).toEqual({ program, what: 'changes' });
  expect(stored).toBeLessThan(1.2 * changedBytes);
}

describe.each(earlierReleases)('a chain of commit $commit', ({ commit, version, knowsFormat2 }) => {
  const old = `${sharedMountPoint}/${commit}.cjs`;
  /** This is today's program as it works while the cluster still has a host of that release. */
  const mixed = knowsFormat2 ? today : inFormat1;

  test.each(fileSystems)('on %s is continued in turns, and both programs restore all of it', async (type) => {
    const { vm, chain } = await begin(type, old);
    await chain.backUp(old);
    for (const program of [mixed, old, mixed, mixed]) await expectIncrement(vm, chain, program);
    // The old program also builds on an image that is all today's.
    await chain.backUp(mixed, '--full');
    await expectIncrement(vm, chain, old);
    await chain.expectImages();
    for (const program of [old, today]) await chain.expectRestores(program);

    // An old program may know nothing of the cache, which then describes a point that is gone.
    await vm.change();
    await chain.delete((await chain.backUp(mixed)).name, old);
    expect((await chain.backUp(mixed)).stored).toBeGreaterThan(changedBytes / 2);

    // The last host is updated, so the chain goes on in format 2.
    await expectIncrement(vm, chain, today);
    await chain.expectImages();
  });

  test('is continued by both programs after its image was cloned ahead', async () => {
    const { vm, chain } = await begin('xfs', old);
    await chain.backUp(old);
    for (const program of [mixed, old]) {
      await chain.cloneAhead();
      expect(await chain.drafts()).toHaveLength(1);
      await expectIncrement(vm, chain, program);
      expect(await chain.drafts()).toEqual([]);
    }
    await chain.expectImages();
    await chain.serveWith(old);
    const lacksIt = ['0.1.0', '0.2.0'].includes(version);
    expect(await chain.cloneAhead()).toMatchObject(
      lacksIt ? { error: { kind: 'protocol-mismatch' } } : { result: {} },
    );
  });

  test('is continued if it has overlays on a raw image, as after a move from XFS', async () => {
    const { vm, chain, storage } = await begin('xfs', old);
    await chain.backUp(old);
    const detour = await storage.copiedTo('ext4');
    await expectIncrement(vm, chain, mixed);
    await detour.copiedTo('xfs');
    for (const program of [old, mixed]) await expectIncrement(vm, chain, program);
    await chain.expectImages();
    await chain.expectRestores(old);
  });

  test.each(fileSystems)('on %s of a backup machine is continued whichever side is updated', async (type) => {
    const { vm, chain } = await begin(type, old);
    await chain.serveWith(old);
    await chain.backUp(old);
    await expectIncrement(vm, chain, today);
    await chain.serveWith(today);
    for (const program of [mixed, old, mixed]) await expectIncrement(vm, chain, program);
    await chain.expectRestores(old);
    await chain.serveWith(old);
    await chain.backUp(today, '--full');
    await chain.expectImages();
    await chain.expectRestores(today);
  });
});
