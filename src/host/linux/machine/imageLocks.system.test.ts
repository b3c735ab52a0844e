import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { waitUntil } from '../../../../test/support/progress.ts';
import { isLockedBy, isLockedCommand, lockCommand } from '../../../provision/nfs.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-locks-'));
afterAll(() => rmSync(folder, { recursive: true }));

const output = ([program = '', ...args]: string[]) => execFileSync(program, args, { encoding: 'utf8' });
const isLocked = (path: string) => isLockedBy(output(isLockedCommand(path)));

it('sees the lock of QEMU while it has an image open', async () => {
  const image = join(folder, 'web.qcow2');
  expect(isLocked(image)).toBeUndefined();
  output(['qemu-img', 'create', '-q', '-f', 'qcow2', image, '1M']);
  expect(isLocked(image)).toBe(false);
  const qemu = spawn('qemu-io', ['-f', 'qcow2', image]);
  await waitUntil('the image is locked', () => isLocked(image) === true);
  qemu.stdin.end();
  await waitUntil('the image is free', () => isLocked(image) === false);
});

it('takes a lock that keeps QEMU out', () => {
  const path = join(folder, 'test');
  expect(output(lockCommand(path))).toBe('locked\n');
  expect(isLocked(path)).toBe(true);
  truncateSync(path, 4096);
  const { stderr } = spawnSync('qemu-img', ['convert', '-f', 'raw', path, `${path}.copy`], {
    encoding: 'utf8',
  });
  expect(stderr).toContain('Failed to get shared "write" lock');
});
