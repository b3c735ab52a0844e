import { expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { readDiskNote, writeDiskNote } from './diskNote.ts';

it('does not confuse the quorum disks of hosts whose names begin alike', async () => {
  const { engine } = new FakeHost('/nowhere').host;
  const noteOf = (stamp: number) => ({ stamp, definitions: ['0badcafe'], running: 'x' });
  const homes = ['n1.lan', 'n1.5', 'n1'];
  for (const [index, home] of homes.entries()) await writeDiskNote(engine, home, noteOf(index + 1));
  await writeDiskNote(engine, 'n1', noteOf(9));
  const found = await Promise.all(homes.map((home) => readDiskNote(engine, home)));
  expect(found).toEqual([noteOf(1), noteOf(2), noteOf(9)]);
});
