import { expect, it } from 'vitest';
import { readVmwareSection } from '../../host/api/sections/vmware.ts';
import { changeHost } from '../../host/cluster/vmware-access/settings.ts';
import { VmwareSite } from '../testing/vmwareSite.ts';

it('a host names the tools that it lacks, once a failover needs them', () =>
  VmwareSite.run({ hosts: [{ name: 'e1' }], datastores: [{ name: 'shared' }], vms: [] }, async (site) => {
    const host = site.host();
    host.machine.hasTool = async () => false;
    const missing = async () =>
      (await site.outcome(readVmwareSection(host))).problems.flatMap(({ id, title }) =>
        id === 'vmware-tool-missing' ? title : [],
      );
    expect(await missing()).toEqual([]);
    const board = { agent: 'fence_ipmilan', address: 'board.invalid', user: 'admin' };
    await site.outcome(changeHost(host, 'e1', { protected: true, board }));
    expect(await missing()).toEqual([
      'n1 cannot fail over VMware hosts: ping is not installed.',
      'n1 cannot fence VMware hosts: fence_ipmilan is not installed.',
    ]);
  }));
