import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { plainImages } from '../../../../embedded/backup/plainImages.ts';
import { signedDefinition } from '../../../replicas/definition.ts';
import { momentNow } from '../../../replicas/loss.ts';
import { defineWithDisks, fakeCluster, web } from '../../../testing/fakeCluster.ts';
import { blockBytes, hashBytes } from '../../images/blocks.ts';
import { marks } from '../../images/jobs/job.ts';
import { withOnlyItsState } from './fitReplica.ts';
import { IncomingPass } from './incomingPass.ts';
import { mustBeProved } from './proof.ts';
import { localStore } from './store.ts';

const { uuid } = web;
const disk = (target, blocks = 2, folder = 'one') => ({
  target,
  path: `/${folder}/${target}`,
  size: blocks * blockBytes,
});
const first = [disk('vda'), disk('vdb')];

async function receiver() {
  const { n1, n3 } = await fakeCluster();
  const { host } = n1;
  host.machine.space = async () => ({ size: 2 ** 40, free: 2 ** 40 });
  const at = (path) => join(host.paths.state, path);
  const folders = ['one', 'two'].map((name) => at(`${name}/.minime-replicas`));
  for (const folder of folders) mkdirSync(folder, { recursive: true });
  const store = localStore({ host, images: plainImages(at) });
  defineWithDisks(n3, uuid, []);
  const [vm] = await n3.hypervisor.vms();

  /** Fills the first block of each disk with `value`, if that is given. */
  const pass = async ({ disks, generation = 'first' }, value, isBehind) => {
    const devices = disks.map(
      ({ target, path }) =>
        `<disk type='file' device='disk'><source file='${path}'/><target dev='${target}'/></disk>`,
    );
    const definition = await signedDefinition(n3.host, vm, {
      xml: `<domain><devices>${devices.join('')}</devices></domain>`,
      tpm: [],
    });
    const incoming = new IncomingPass(store, { uuid, from: 'n3', generation, moment: await momentNow(host) });
    try {
      const { keepsBase } = await incoming.open({ uuid, definition, disks });
      const job = { blocks: [0], marks: [marks.pieces], bytes: Buffer.alloc(hashBytes + blockBytes, value) };
      for (const { target } of value === undefined ? [] : disks)
        await incoming.use((replica) => replica.take({ ...job, target }));
      await incoming.commit({
        uuid,
        isMixed: false,
        base: { checkpoint: null, tracked: {}, run: '', comparedAt: 1, isBehind },
      });
      return keepsBase;
    } finally {
      await incoming.untilEnded(new AbortController().signal);
    }
  };
  /** What a start would find. */
  const state = async () => {
    const held = await withOnlyItsState(store, await mustBeProved(store, await store.read(uuid)));
    const disks = held.disks.map((each) => [each.path, readFileSync(at(store.fileOf(held, each)))[0]]);
    const images = folders.flatMap((folder) => readdirSync(folder)).filter((name) => !name.endsWith('.log'));
    return { isReady: held.isReady, generation: held.generation, disks, images: images.length };
  };
  await pass({ disks: first }, 1, false);
  return { host, pass, state };
}

const stateOf = ({ disks, generation = 'first' }, value) => ({
  isReady: true,
  generation,
  disks: disks.map(({ path }) => [path, value]),
  images: disks.length,
});

describe.each([
  ['gets another disk', { disks: [...first, disk('vdc')] }],
  ['loses its first disk', { disks: [disk('vdb')] }],
  ['has a disk grow', { disks: [disk('vda', 3), disk('vdb')] }],
  ['has a disk shrink', { disks: [disk('vda', 1), disk('vdb')] }],
  ['has a disk move to another folder', { disks: [disk('vda', 2, 'two'), disk('vdb')] }],
  ['has a disk move to another bus', { disks: [{ ...disk('vda'), target: 'sda' }, disk('vdb')] }],
  ['is restored', { disks: first, generation: 'second' }],
])('when a VM %s', (_what, next) => {
  it('the last state starts until the next one is whole', async () => {
    const { pass, state } = await receiver();
    await pass(next, 2, true);
    expect(await state()).toEqual(stateOf({ disks: first }, 1));
  });

  it('the next state is collected over several passes, and then replaces the last', async () => {
    const { pass, state } = await receiver();
    expect([await pass(next, 2, true), await pass(next, undefined, false)]).toEqual([false, true]);
    expect(await state()).toEqual(stateOf(next, 2));
  });

  it('and that is undone halfway, nothing of it stays', async () => {
    const { pass, state } = await receiver();
    await pass(next, 2, true);
    await pass({ disks: first }, 3, false);
    expect(await state()).toEqual(stateOf({ disks: first }, 3));
  });
});

it('without room for both states, it says so and keeps the last', async () => {
  const { host, pass, state } = await receiver();
  host.machine.space = async () => ({ size: 2 ** 40, free: 0 });
  await expect(pass({ disks: [disk('vdc')] }, 2, false)).rejects.toThrow('beside the last one');
  expect(await state()).toEqual(stateOf({ disks: first }, 1));
});
