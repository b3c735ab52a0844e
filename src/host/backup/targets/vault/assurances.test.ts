import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { dayMs } from '../../../../util/units.ts';
import { systemClock } from '../../../ports/clock.ts';
import { verify } from '../repository/verify.ts';
import { checkVault } from './checkVault.ts';
import { Sealing } from './send/sealing.ts';
import { restored, SampleVault, signal, sumsOf, vm } from './testing/sampleVault.ts';

async function withOnePoint(): Promise<SampleVault> {
  const sample = await new SampleVault().open();
  sample.disks = { vda: randomBytes(65_536) };
  sample.backUp();
  await sample.copy();
  return sample;
}

it('the check of a vault goes by the locks of the store, not by what the seals claim', async () => {
  const { vault, store } = await withOnePoint();
  const check = (): Promise<unknown> => checkVault(vault, { probes: false });
  expect(await check()).toMatchObject({ problems: [], vms: [{ last: { isLocked: true } }] });
  for (const object of store.objects) object.until = store.time + dayMs;
  expect(await check()).toMatchObject({ problems: [expect.stringContaining('not locked until their date')] });
  for (const object of store.objects) object.until = 0;
  expect(await check()).toMatchObject({ vms: [{ last: { isLocked: false } }] });
});

it('the newest point can still be restored long after its date', async () => {
  const sample = await withOnePoint();
  sample.store.time += 400 * dayMs;
  await (await Sealing.read(sample.vault, vm.uuid)).removeExpired();
  const { good } = await sample.stored();
  expect(await Promise.all(good.map(restored))).toEqual([sumsOf(sample.disks)]);
});

it('a verification finds a damaged definition beside good disks', async () => {
  const points = await (await withOnePoint()).stored();
  const verdicts = (): Promise<unknown> =>
    verify(systemClock, points, () => true, { signal, onProgress: () => undefined });
  expect(await verdicts()).toMatchObject([{ problems: [] }]);
  for (const { repository } of points.good) {
    const read = repository.read.bind(repository);
    repository.read = async (at, path) =>
      path === 'domain.xml' ? Buffer.from('<other/>') : await read(at, path);
  }
  expect(await verdicts()).toMatchObject([{ problems: [expect.stringContaining('domain.xml')] }]);
});
