import { expect, it } from 'vitest';
import { fakeCluster, record, web } from '../../testing/fakeCluster.ts';
import { fullFolder } from '../../testing/fullFolder.ts';
import { catchUp, catchUpBeforeRemoval } from '../catchUp.ts';
import { changeEntry, readEntry } from './register.ts';

it('a host that returns while an order is being entered gets that order', async () => {
  const { n1, n2, n3, silent } = await fakeCluster();
  await catchUp(n2.host);
  const all = n1.engine;
  n1.engine = { ...all, members: all.members.map((each) => ({ ...each, online: each.name !== 'n3' })) };
  n1.host.engine.lossOf = async () => ({ state: 'fenced' });
  silent.add('n3');
  const call = n1.host.peers.call.bind(n1.host.peers);
  let writes = 0;
  let hasCaughtUp = false;
  n1.host.peers.call = async (to, name, ...rest) => {
    // While the second round is on its way to n2, n3 returns. It reaches only n2, which has no entry yet.
    if (name === 'copies.write' && ++writes === 2) {
      n1.engine = all;
      silent.delete('n3');
      silent.add('n1');
      hasCaughtUp = await catchUp(n3.host);
      silent.delete('n1');
    }
    return await call(to, name, ...rest);
  };
  const order = { id: 'o1', cause: 'restore', host: 'n1' };
  await changeEntry(n1.host, web, (entry) => ({ ...entry, order }), { everywhere: true });
  expect(hasCaughtUp).toBe(true);
  expect((await readEntry(n3.host, web))?.order).toEqual(order);
});

it('a host does not go on alone with an entry that its system disk has refused', async () => {
  const { n1, n3 } = await fakeCluster();
  const keepCopies = (): Promise<void> => catchUpBeforeRemoval(n3.host, undefined, () => undefined);
  const full = fullFolder(n3.host.paths.state);
  try {
    await record(n1, { name: 'renamed' });
    await expect(keepCopies()).rejects.toThrow('n3 cannot save the record of copies');
  } finally {
    full.stop();
  }
  await expect(keepCopies()).resolves.toBeUndefined();
});
