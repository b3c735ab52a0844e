import { mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../ports/clock.ts';
import type { Images } from '../../../images/images.ts';
import { images, SampleRepository, signal } from '../../../testing/sampleRepository.ts';
import { isLost } from '../trouble.ts';
import { verify } from '../verify.ts';
import { openFolder } from './folderRepository.ts';
import { readOrLost } from './readOrLost.ts';

const failure = (code: string): Error => Object.assign(new Error(`${code}: read`), { code });
const answers = (): Promise<void> => Promise.resolve();
const pauses = [0, 0];

it('what cannot be read for a moment is read again, and only a bad disk is an error of the content', async () => {
  const codes = ['EIO', 'EIO'];
  const read = async (): Promise<string> => {
    const code = codes.shift();
    if (code !== undefined) throw failure(code);
    return 'data';
  };
  expect(await readOrLost(read, answers, pauses)).toBe('data');

  const reading = async (code: string, mustAnswer = answers): Promise<unknown> =>
    await readOrLost(() => Promise.reject(failure(code)), mustAnswer, pauses).catch(
      (error: unknown) => error,
    );
  expect(await reading('EIO')).toMatchObject({ code: 'EIO' });
  expect(await reading('ENOENT')).toMatchObject({ code: 'ENOENT' });
  expect(isLost(await reading('EIO', () => Promise.reject(failure('EIO'))))).toBe(true);
  // The server has forgotten the open file, which may be as good as before.
  expect(isLost(await reading('ESTALE'))).toBe(true);
});

it('a restore point is not noted as damaged while its storage does not answer', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-soft-'));
  try {
    let isDown = false;
    const soft: Images = {
      ...images,
      openChain: async (file) => {
        const image = await images.openChain(file);
        return {
          size: image.size,
          read: (...given) => (isDown ? Promise.reject(failure('EIO')) : image.read(...given)),
          write: (...given) => image.write(...given),
          flush: () => image.flush(),
          close: () => image.close(),
        };
      },
    };
    const site = await SampleRepository.create(folder, (there) => openFolder(soft, there));
    site.disk.write(0, Buffer.alloc(4096, 1));
    await site.backUp();
    const points = await site.points();
    isDown = true;
    await rename(join(folder, 'repository.json'), join(folder, 'away'));
    const verifying = verify(systemClock, points, () => true, { signal, onProgress: () => undefined });
    await expect(verifying).rejects.toMatchObject({ info: { kind: 'unreachable' } });
    expect((await site.points()).good.map(({ verified }) => verified)).toEqual([undefined]);
  } finally {
    await rm(folder, { recursive: true });
  }
});
