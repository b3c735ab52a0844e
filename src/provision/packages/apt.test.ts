import { expect, it } from 'vitest';
import { apt } from './apt.ts';
import type { RunResult } from './tools.ts';

const listed = (...lines: string[]) =>
  apt.list.parse({ code: 0, stdout: `${lines.join('\n')}\n`, stderr: '' } as RunResult);

it('names the packages whose updates are held back, and no others', () => {
  expect(
    listed(
      'Calculating upgrade...',
      'The following packages have been kept back:',
      '  qemu-system-common qemu-system-x86',
      '  qemu-utils',
      'The following packages will be upgraded:',
      '  corosync',
      '1 upgraded, 0 newly installed, 0 to remove and 3 not upgraded.',
      'Inst corosync [3.1.9-2] (3.1.9-3 Debian:13/stable [amd64])',
    ),
  ).toMatchObject({
    updates: [{ name: 'corosync' }],
    heldBack: ['qemu-system-common', 'qemu-system-x86', 'qemu-utils'],
  });
  expect(listed('0 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.')?.heldBack).toBeUndefined();
});
