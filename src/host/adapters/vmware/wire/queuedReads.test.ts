import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { queuedReads } from './queuedReads.ts';

async function fiveReads() {
  const reads = queuedReads('web.vmdk', 2);
  const into = Buffer.from(new SharedArrayBuffer(5));
  const begun: { resolve(bytes: Buffer): void; reject(error: Error): void }[] = [];
  const read = () => new Promise<Buffer>((resolve, reject) => begun.push({ resolve, reject }));
  const results = Promise.all(
    [...into.keys()].map((at) =>
      reads.add(read, into.subarray(at)).then(String, (error) => error.kind ?? error.message),
    ),
  );
  await nextTurn();
  return { reads, into, begun, results };
}

test('begins a read only when there is room, and delivers it into its buffer', async () => {
  const { into, begun, results } = await fiveReads();
  for (const at of into.keys()) {
    expect(begun).toHaveLength(Math.min(5, at + 2));
    begun[at].resolve(Buffer.from(`${at}`));
    await nextTurn();
  }
  expect([(await results).join(), String(into)]).toEqual(['0,1,2,3,4', '01234']);
});

test.each(['cancelled', 'lost'])('once %s, no read begins or touches its buffer', async (how) => {
  const { reads, into, begun, results } = await fiveReads();
  if (how === 'lost') begun[0].reject(new Error(how));
  else reads.close();
  expect(await results).toEqual(Array(5).fill(how));
  begun[1].resolve(Buffer.from('x'));
  await nextTurn();
  expect([begun.length, ...into]).toEqual([2, 0, 0, 0, 0, 0]);
});
