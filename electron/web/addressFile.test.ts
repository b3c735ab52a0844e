import { link, mkdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { temporaryFolder } from '../console/testing/temporaryFolder.ts';
import { keepAddress } from './addressFile.ts';
import { KEY_LIFETIME } from './keys.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

it('the file always has an address that works, for as long as the web shell runs', async () => {
  const folder = join(await temporaryFolder(), 'run');
  await mkdir(folder);
  const file = join(folder, 'address');
  await writeFile(file, 'of an earlier start', { mode: 0o644 });
  const running = new AbortController();
  const failures: unknown[] = [];
  let issued = 0;
  await keepAddress(file, {
    newAddress: () => `address ${++issued}`,
    signal: running.signal,
    onFailure: (error) => failures.push(error),
  });
  expect(await readFile(file, 'utf8')).toBe('address 1\n');
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  vi.advanceTimersByTime(KEY_LIFETIME);
  await vi.waitFor(async () => expect(await readFile(file, 'utf8')).toBe('address 2\n'));

  await rm(folder, { recursive: true });
  vi.advanceTimersByTime(KEY_LIFETIME);
  await vi.waitFor(() => expect(failures).toHaveLength(1));

  running.abort();
  expect(vi.getTimerCount()).toBe(0);
});

it('an address that cannot be written anywhere is an error at once', async () => {
  const file = join(await temporaryFolder(), 'missing', 'address');
  const options = { newAddress: () => 'address', signal: new AbortController().signal };
  await expect(keepAddress(file, { ...options, onFailure: () => undefined })).rejects.toMatchObject({
    info: { kind: 'storage', message: `The address cannot be written to ${file}.` },
  });
});

it('the address never gets into a file that another user has prepared', async () => {
  const folder = await temporaryFolder();
  const [theirs, shared, linked] = [join(folder, 'theirs'), join(folder, 'shared'), join(folder, 'linked')];
  await writeFile(theirs, 'theirs');
  // A second name for the same file stands for a program that has it open.
  await link(theirs, shared);
  await symlink(theirs, linked);
  const options = {
    newAddress: () => 'key',
    signal: new AbortController().signal,
    onFailure: () => undefined,
  };
  await keepAddress(shared, options);
  await expect(keepAddress(linked, options)).rejects.toMatchObject({
    info: { cause: 'It is a link, a folder or a device.' },
  });
  expect(await readFile(shared, 'utf8')).toBe('key\n');
  expect(await readFile(theirs, 'utf8')).toBe('theirs');
});
