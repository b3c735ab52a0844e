import { expect, it } from 'vitest';
import { missingInTable } from './testing/schema.ts';

it('has a row for everything in the schema of the libvirt on this machine', () => {
  const { missing, walked } = missingInTable('/usr/share/libvirt/schemas');
  expect(walked).toEqual(
    expect.arrayContaining(['port:tcp', 'protocol:nbd', 'tpm:emulator', 'graphics/gl@rendernode']),
  );
  expect(missing).toEqual([]);
});
