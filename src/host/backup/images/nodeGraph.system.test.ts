import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { images, runner } from '../testing/sampleRepository.ts';

it('an image can be read even if its header says that it was not closed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-dirty-'));
  try {
    const disk = { path: join(folder, 'vda.qcow2'), format: 'qcow2' } as const;
    const options = ['-f', 'qcow2', '-o', 'lazy_refcounts=on'];
    await runner.must(['qemu-img', 'create', '-q', ...options, disk.path, '1M']);
    const data = Buffer.alloc(4096, 5);
    const written = await images.open(disk, 'r+');
    await written.write(0, data);
    await written.close();
    const file = await open(disk.path, 'r+');
    await file.write(Buffer.from([1]), 0, 1, 79);
    await file.close();
    const image = await images.open(disk, 'r');
    expect((await image.read(0, 4096)).equals(data)).toBe(true);
    await image.close();
  } finally {
    await rm(folder, { recursive: true });
  }
});
