import { describe, expect, it } from 'vitest';
import { serverOf } from '../../../../../../contract/host-api/sharedFileSystems.ts';
import type { Runner } from '../../../../../ports/runner.ts';
import { isServedBy } from './servedBy.ts';

describe("the server of a disk's storage", () => {
  it.each([
    ['nfs4', 'n1:/export/vms', 'n1'],
    ['nfs', '192.0.2.11:/vms', '192.0.2.11'],
    ['nfs4', '[2001:db8::11]:/vms', '2001:db8::11'],
    ['cifs', '//nas/vms', 'nas'],
    ['fuse.sshfs', 'root@n1:/vms', 'n1'],
    ['ext4', '/dev/sda1', undefined],
    ['ceph', '192.0.2.31:6789:/', undefined],
  ])('is read from the mount: %s %s', (fsType, source, server) => {
    expect(serverOf({ fsType, source })).toBe(server);
  });

  it("is the home host of the VM if its name resolves to one of the host's addresses", async () => {
    const asked: string[][] = [];
    const run: Runner['run'] = async (argv) => {
      asked.push([...argv]);
      return { code: 0, stdout: '192.0.2.11      STREAM n1\n192.0.2.11      DGRAM\n', stderr: '' };
    };
    const runner = { run } as Runner;
    const nfs = { fsType: 'nfs4', source: 'n1:/vms' };
    expect(await isServedBy(runner, nfs, ['10.0.0.1', '192.0.2.11'])).toBe(true);
    expect(await isServedBy(runner, nfs, ['192.0.2.1'])).toBe(false);
    expect(asked[0]).toEqual(['getent', 'ahosts', 'n1']);
  });
});
