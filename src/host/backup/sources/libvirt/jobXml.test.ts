import { describe, expect, it } from 'vitest';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { domain } from '../../testing/domain.ts';
import { backupXml, checkpointXml, jobDiskOf } from './jobXml.ts';

const disksOf = (xml: string) =>
  disksIn(xml)
    .filter(({ device }) => device === 'disk')
    .map(jobDiskOf);

describe('a backup job', () => {
  it('covers the disks of a VM, and requests changes where they are tracked', () => {
    const disks = disksOf(domain);
    expect(disks).toMatchObject([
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
});
