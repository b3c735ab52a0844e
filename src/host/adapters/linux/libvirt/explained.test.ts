import { expect, it } from 'vitest';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { toolFailed } from '../runner/childRunner.ts';
import { explained } from './explained.ts';

it.each([
  [
    "Cannot access backing file '/a' (as uid:64055, gid:64055): Permission denied",
    'QEMU may not use a file.',
  ],
  ['Failed to get "write" lock', 'Another program has one of its disks open.'],
  ['something new', 'libvirt or QEMU has refused a step.'],
])('"%s" gets a cause and a remedy, and stays in the details', (said, message) => {
  const failed = toolFailed(['virsh', 'start', 'web'], { code: 1, stdout: '', stderr: `error: ${said}\n` });
  expect(toErrorInfo(explained(failed))).toMatchObject({
    message,
    remedy: expect.any(String) as string,
    details: expect.stringContaining(said) as string,
  });
});
