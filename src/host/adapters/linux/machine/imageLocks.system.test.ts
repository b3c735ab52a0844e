import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { waitUntil } from '../../../../../test/support/progress.ts';
import {
  isLockedBy,
  isLockedCommand,
  lockCommand,
  lookForLock,
  takeLock,
} from '../../../../provision/nfs.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-locks-'));
afterAll(() => rmSync(folder, { recursive: true }));

const output = ([program = '', ...args]: string[]) => spawnSync(program, args, { encoding: 'utf8' }).stdout;
const inPython =
  ({ python }: { python: string }) =>
  (path: string) => ['python3', '-c', python, path];

describe.each([
  ['Perl', lockCommand, isLockedCommand],
  ['Python', inPython(takeLock), inPython(lookForLock)],
])('in %s', (language, take, look) => {
  const isLocked = (path: string) => isLockedBy(output(look(path)));

  it('sees the lock of QEMU while it has an image open', async () => {
    const image = join(folder, `${language}.qcow2`);
    expect(isLocked(image)).toBeUndefined();
    output(['qemu-img', 'create', '-q', '-f', 'qcow2', image, '1M']);
    expect(isLocked(image)).toBe(false);
    const qemu = spawn('qemu-io', ['-f', 'qcow2', image]);
    await waitUntil('the image is locked', () => isLocked(image) === true);
    qemu.stdin.end();
    await waitUntil('the image is free', () => isLocked(image) === false);
  });

  it('takes a lock that keeps QEMU out', () => {
    const path = join(folder, language);
    expect(output(take(path))).toBe('locked\n');
    expect(isLocked(path)).toBe(true);
    truncateSync(path, 4096);
    const { stderr } = spawnSync('qemu-img', ['convert', '-f', 'raw', path, `${path}.copy`], {
      encoding: 'utf8',
    });
    expect(stderr).toContain('Failed to get shared "write" lock');
  });
});
