import { expect, it } from 'vitest';
import { tryClone } from './clone.ts';

const after = (...codes: string[]) =>
  tryClone(async () => {
    const code = codes.shift();
    if (code !== undefined) throw Object.assign(new Error(code), { code });
  }, [0, 0]);

it('a clone waits a while for ZFS, and hides no fault of the storage', async () => {
  expect(await after('EAGAIN', 'EAGAIN')).toBe('cloned');
  expect(await after('EAGAIN', 'EAGAIN', 'EAGAIN')).toBe('not-yet');
  expect(await after('EAGAIN', 'EXDEV')).toBe('refused');
  await expect(after('ENOSPC')).rejects.toThrow('ENOSPC');
  await expect(after('EAGAIN', 'EIO')).rejects.toThrow('EIO');
});
