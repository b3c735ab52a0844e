import { describe, expect, it } from 'vitest';
import { leaseOf } from '../contract/cluster/storageLocks.ts';
import { judgeLocks, nfsMountOf } from './nfs.ts';

const mountstats = `device /dev/sda1 mounted on / with fstype ext4
device systemd-1 mounted on /srv/vms with fstype autofs
device nas:/export/vms mounted on /srv/vms with fstype nfs4 statvers=1.1
\topts:\trw,vers=4.2,rsize=262144,hard,proto=tcp,local_lock=none
\tnfsv4:\tbm0=0xfdffbfff,sessions,pnfs=not configured,lease_time=90,lease_expired=0
device nas:/export/old\\040vms mounted on /srv/old\\040vms with fstype nfs statvers=1.1
\topts:\trw,vers=3,hard,mountvers=3,local_lock=none
device /dev/sdb mounted on /srv/vms/local with fstype xfs
`;
const [four, three] = ['/srv/vms/web', '/srv/old vms'].map((path) => nfsMountOf(path, mountstats));

it('finds the NFS mount of a path, with version and lease', () => {
  expect(four).toMatchObject({ source: 'nas:/export/vms', folder: '/srv/vms', version: '4.2', leaseS: 90 });
  expect(three).toMatchObject({ folder: '/srv/old vms', version: '3' });
  expect(three).not.toHaveProperty('leaseS');
  for (const path of ['/srv/vms2', '/srv/vms/local/a']) expect(nfsMountOf(path, mountstats)).toBeUndefined();
});

describe('locks', () => {
  const locks = (nfs: typeof four, seenBy: string[], notSeenBy: string[] = []) => ({
    ...{ folder: '/srv', seenBy, notSeenBy },
    ...(nfs === undefined ? {} : { nfs }),
  });

  it.each([
    ['error storage-locks-never-end', locks(three, ['n2']), 0],
    ['error storage-locks-never-end', locks(three, ['n2'], ['n3']), 0],
    ['info storage-locks-not-seen', locks(three, [], ['n2']), 0],
    ['info storage-locks-not-seen', locks(four, [], ['n2']), 0],
    ['info storage-lease', locks(four, ['n2']), 90],
    ['info storage-locks-not-tried', locks(four, []), 0],
    ['ok storage-locks', locks(undefined, ['n2']), 0],
  ])('are judged as %s', (judged, tried, leaseS) => {
    const { severity, id } = judgeLocks('n1', tried);
    expect(`${severity} ${id}`).toBe(judged);
    expect(leaseOf([tried])).toBe(leaseS);
  });

  it('that never end come with the line for fstab', () => {
    expect(judgeLocks('n1', locks(three, ['n2'])).remedy).toContain(
      'nas:/export/old\\040vms /srv/old\\040vms nfs vers=4,hard,_netdev 0 0',
    );
  });
});
