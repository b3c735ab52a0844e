import { describe, expect, it } from 'vitest';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { domain } from '../../testing/domain.ts';
import { backupXml, checkpointXml, jobDiskOf, withSameImage } from './jobXml.ts';

const disksOf = (xml: string) =>
  disksIn(xml)
    .filter(({ device }) => device === 'disk')
    .map(jobDiskOf);

describe('a backup job', () => {
  it('covers the disks of a VM, and requests changes where they are tracked', () => {
    const disks = disksOf(domain);
    expect(disks).toEqual([
      { target: 'vda', path: '/dev/vg/web', image: '/dev/vg/web', canTrack: false },
      { target: 'vdb', path: '/srv/a & b.qcow2', image: '/srv/a & b.qcow2', canTrack: true },
    ]);
    const since = { checkpoint: 'c1', targets: new Set(['vdb']) };
    const xml = backupXml({ socket: '/s', scratch: (target) => `/x&y/${target}`, disks, since });
    expect(xml).toBe(
      '<domainbackup mode="pull"><incremental>c1</incremental><server transport="unix" socket="/s"/><disks>' +
        '<disk name="vda" backup="yes" type="file" exportname="vda" backupmode="full"><scratch file="/x&amp;y/vda"/></disk>' +
        '<disk name="vdb" backup="yes" type="file" exportname="vdb" exportbitmap="changes-vdb"><scratch file="/x&amp;y/vdb"/></disk>' +
        '</disks></domainbackup>',
    );
    expect(checkpointXml('c2', disks)).toContain(
      '<disk name="vda" checkpoint="no"/><disk name="vdb" checkpoint="bitmap"/>',
    );
  });

  it('uses changes only of disks that have the same image as when the last point was made', () => {
    const [vda, vdb] = disksOf(domain);
    if (vda === undefined || vdb === undefined) throw new Error('there are no disks');
    const before = new Map([vda, vdb].map(({ target, image }) => [target, image]));
    expect(withSameImage([vda, vdb], before)).toEqual([vda, vdb]);
    const exchanged = [
      { ...vda, target: 'vdb' },
      { ...vdb, target: 'vda' },
    ];
    expect(withSameImage(exchanged, before)).toEqual([]);
  });
});
