import fs from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ensureFolder } from './ensureFolder.ts';

test('the root of a drive counts as there, though Windows refuses to create it', async () => {
  const mkdir = vi.spyOn(fs, 'mkdir').mockRejectedValue(new Error('EPERM'));
  onTestFinished(() => mkdir.mockRestore());
  const root = resolve('/');
  await expect(ensureFolder(root)).resolves.toBeUndefined();
  await expect(ensureFolder(join(root, 'below'))).rejects.toThrow('EPERM');
});
