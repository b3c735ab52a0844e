import { describe, expect, it } from 'vitest';
import type { BlockDevice } from '../../../../contract/host-api/blockDevice.ts';
import { sharedDisks } from './sharedDisks.ts';

const id = '/dev/disk/by-id/wwn-0x5000c500a1b2c3d4';
const uuid = '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a';
const lun = (more: Partial<BlockDevice> = {}): BlockDevice => ({
  ...{ path: '/dev/sdb', aliases: [id], size: 2 ** 40, multipath: false, readOnly: false, identity: 'x' },
  ...more,
});
const host = (device: BlockDevice | null, vmDisks: string[] = []) => ({
  devices: device === null ? [] : [device],
  vmDisks,
});
const ours = { type: 'xfs', label: 'minime-bd', uuid };

describe('disks for backups', () => {
  it('are those that all hosts see, even under different paths', () => {
    expect(sharedDisks([host(lun()), host(lun({ path: '/dev/sdc' }))])).toEqual([
      { device: id, size: 2 ** 40, holds: 'nothing' },
    ]);
  });

  it.each<[string, BlockDevice | null, string[]?]>([
    ['is not there', null],
    ['has another size', lun({ size: 2 ** 39 })],
    ['is a different disk with the same name', lun({ identity: 'y' })],
    ['holds something', lun({ signature: { type: 'ext4' } })],
    ['holds an XFS that is not from Minime', lun({ signature: { type: 'xfs', uuid } })],
    ['is in use', lun({ usedBy: 'used by vg0' })],
    ['is read-only', lun({ readOnly: true })],
    ['is a partition', lun({ isPart: true })],
    ['is the disk of a VM', lun(), [id]],
  ])('are not offered if the disk of one host %s', (_, device, vmDisks) => {
    expect(sharedDisks([host(lun()), host(device, vmDisks)])).toEqual([]);
    expect(sharedDisks([host(device, vmDisks), host(lun())])).toEqual([]);
  });

  it('are not matched by names that each host assigns itself', () => {
    const alias = lun({ aliases: ['/dev/disk/by-id/dm-name-mpatha', '/dev/mapper/mpatha'] });
    expect(sharedDisks([host(alias), host(alias)])).toEqual([]);
  });

  it('may hold Minime backups, even while a host of this cluster has them mounted', () => {
    const there = { device: id, size: 2 ** 40, holds: 'backups', uuid };
    const free = lun({ signature: ours });
    expect(sharedDisks([host(free), host(free)])).toEqual([there]);
    const mounted = lun({ signature: ours, usedBy: 'mounted on /var/lib/minime/backup/san-1' });
    expect(sharedDisks([host(free), host(mounted)])).toEqual([there]);
  });
});
