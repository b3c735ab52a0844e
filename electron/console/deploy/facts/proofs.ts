import type { Capability } from '../distributions/distribution.ts';
import type { Probe } from './probe.ts';

export const programs = (...names: readonly string[]): Proof => ({
  what: names.join(' and '),
  test: ['sh', '-c', 'for name; do command -v -- "$name" || exit; done', 'sh', ...names],
});
const agent = (name: string): Proof => ({
  what: `ocf:heartbeat:${name}`,
  test: ['test', '-x', `/usr/lib/ocf/resource.d/heartbeat/${name}`],
});

/** Shows that a host has something, whatever its package is called and even if it has none. */
export interface Proof {
  what: string;
  /** Succeeds if it does. */
  test: readonly string[];
}

export const proofs: Record<Capability, Proof> = {
  corosync: programs('corosync'),
  pacemaker: programs('pacemakerd'),
  'pacemaker-tools': programs('cibadmin', 'crm_mon'),
  sbd: programs('sbd'),
  'ssh-server': programs('sshd'),
  'resource-agents': agent('IPaddr2'),
  'filesystem-agent': agent('Filesystem'),
  fuser: programs('fuser'),
  'xfs-tools': programs('mkfs.xfs'),
  perl: {
    what: 'Perl with its standard modules',
    test: [
      'sh',
      '-c',
      '/usr/bin/perl -MDigest::SHA -MIO::Socket::UNIX -MJSON::PP -MPOSIX -MTime::HiRes -e 1',
    ],
  },
  'disk-images': programs('qemu-img', 'qemu-nbd'),
  ping: programs('ping'),
};

/** What every host of a known family has. */
export const basics: readonly Proof[] = [
  { what: 'systemd', test: ['test', '-d', '/run/systemd/system'] },
  ...['flock', 'findmnt', 'lsblk', 'ip', 'ssh'].map((name) => programs(name)),
];

export const isProven = async (probe: Probe, { test }: Proof): Promise<boolean> =>
  (await probe.exec(...test)).code === 0;
