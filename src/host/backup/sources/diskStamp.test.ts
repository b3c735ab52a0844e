import { expect, it } from 'vitest';
import { diskStamp } from './diskStamp.ts';
import { timedFileSystems } from './fileSystems.ts';

const file = { fileSystem: timedFileSystems.nfs, identity: 'web.raw', changedNs: '1798500000000000000' };

it('holds for one boot, and waits until coarse times can show another write', async () => {
  const waits: number[] = [];
  const clock = { sleep: async (ms: number) => void waits.push(ms) };
  const stampOf = (bootId: string) => diskStamp(clock, { bootId, files: [file] });
  const first = await stampOf('one');
  expect(waits).toEqual([2100]);
  expect(await stampOf('one')).toBe(first);
  expect(await stampOf('two')).not.toBe(first);
});

it('is missing if one file is on FUSE', async () => {
  const files = [file, { ...file, fileSystem: 0x65735546 }];
  expect(await diskStamp({ sleep: async () => undefined }, { bootId: 'one', files })).toBeUndefined();
});
