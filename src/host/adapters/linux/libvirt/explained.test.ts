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
  [
    "Inactive 'libvirt-2-format' can't be a backing child of active 'libvirt-6-format'",
    'The VM has been paused since it was migrated or woken from a saved state, so QEMU has not taken its disks yet.',
  ],
  ['something new', 'libvirt or QEMU has refused a step.'],
])('"%s" gets a cause and a remedy, and stays in the details', (said, message) => {
  const failed = toolFailed(['virsh', 'start', 'web'], { code: 1, stdout: '', stderr: `error: ${said}\n` });
  expect(toErrorInfo(explained(failed))).toMatchObject({
    message,
    remedy: expect.any(String) as string,
    details: expect.stringContaining(said) as string,
  });
});
