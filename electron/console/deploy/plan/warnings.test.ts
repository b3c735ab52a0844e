import { expect, it } from 'vitest';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { warningsFor } from './warnings.ts';

it.each([
  { kind: 'udp-multicast', address: '239.1.1.1', port: 5405 } as const,
  { kind: 'udp-broadcast', port: 5405 } as const,
])('warns what an attacker could do with a heartbeat over $kind', (transport) => {
  expect(warningsFor({ spec: specOf(2, { transport }), hosts: [] })).toMatchObject([
    { severity: 'error', cause: expect.stringContaining('run programs as root on every host') },
  ]);
  expect(warningsFor({ spec: specOf(2), hosts: [] })).toEqual([]);
});

it('names the VMs whose autostart the cluster takes over', () => {
  const { spec, hosts } = deployedCluster(specOf(2)).design;
  expect(
    warningsFor({ spec, hosts: hosts.slice(1).map((host) => ({ ...host, autostart: ['router'] })) }),
  ).toMatchObject([{ host: 'n2', title: 'Minime takes over the autostart of router.' }]);
});
