import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { errorsOf } from '../../../images/nbd/errors.ts';
import { SampleRepository, signal } from '../../../testing/sampleRepository.ts';
import { storedDisk } from '../points/points.ts';
import { readChecked } from './readChecked.ts';

it('a disk does not count as damaged if QEMU gives no answer', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-silent-'));
  try {
    const site = await SampleRepository.create(folder);
    site.disk.write(0, Buffer.alloc(4096, 1));
    const point = await site.backUp();
    const [disk] = point.manifest.disks;
    if (disk === undefined) throw new Error('there is no disk');
    // As while the server of the repository is rebooted.
    const silence = errorsOf('vda').lost('it has not answered for 60 s');
    const { repository } = site.place;
    const openDisk: typeof repository.openDisk = async (stored) => ({
      ...(await repository.openDisk(stored)),
      read: () => Promise.reject(silence),
    });
    const reading = readChecked({ repository: { openDisk }, signal }, storedDisk([point], point, disk), {
      write: async () => undefined,
    });
    await expect(reading).rejects.toBe(silence);
  } finally {
    await rm(folder, { recursive: true });
  }
});
