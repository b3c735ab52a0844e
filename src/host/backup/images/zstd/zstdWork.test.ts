import { expect, test } from 'vitest';

test('packs and unpacks although this module is loaded again, as in a worker that runs many test files', async () => {
  for (const load of [() => import('./zstdWork.ts'), () => import('./zstdWork.ts?again')]) {
    const { carryOutZstd } = await load();
    for (let turn = 0; turn < 30; turn++) {
      const { made } = await carryOutZstd({ parts: [Buffer.from(`turn ${turn}`)], level: 2 });
      expect(String(Buffer.from((await carryOutZstd({ parts: made })).made[0]))).toBe(`turn ${turn}`);
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  }
});

test('tells data that zstd refuses from a failure of the library, which is no damage', async () => {
  const { carryOutZstd } = await import('./zstdWork.ts');
  const { made } = await carryOutZstd({ parts: [Buffer.from('text '.repeat(99))], level: 2 });
  expect(await carryOutZstd({ parts: [made[0].subarray(0, -3)] })).toEqual({ made: [undefined] });
  const beyondItsMemory = { length: 2 ** 31, byteLength: 2 ** 31 };
  expect(await carryOutZstd({ parts: [beyondItsMemory] })).toEqual({
    error: { message: expect.stringMatching(/^zstd has failed/) },
  });
});
