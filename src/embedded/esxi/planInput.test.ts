import { expect, it } from 'vitest';
import { refusalText, staysDownText } from '../../contract/cluster/planText.ts';
import { initialPolicy } from '../../contract/cluster/policy.ts';
import { plan } from '../../planner/plan.ts';
import { vmwarePlanInput } from '../../planner/vmware/planInput.ts';
import { VmwareSite } from '../testing/vmwareSite.ts';

const esxi = {
  hosts: [
    { name: 'e1', networks: ['VM Network', 'DMZ'] },
    { name: 'e2', hardwareVersion: 19 },
  ],
  datastores: [{ name: 'shared' }, { name: 'local', hosts: ['e1'] }],
  vms: [
    { name: 'web', host: 'e1' },
    { name: 'off', host: 'e1', running: false },
    { name: 'local', host: 'e1', datastore: 'local' },
    { name: 'dmz', host: 'e1', network: 'DMZ' },
    { name: 'new', host: 'e1', hardwareVersion: 21 },
    { name: 'rac', host: 'e1', settings: { 'scsi0:0.sharing': 'multi-writer' } },
  ],
};

it('says for each running VM where it can start, or why not', () =>
  VmwareSite.run(esxi, async (site) => {
    const { settings, keeper } = await site.section();
    const outcomes = (change: object): Record<string, string> => {
      const hosts = settings.hosts.map((host) => ({ ...host, ...change }));
      const input = vmwarePlanInput({ settings: { ...settings, hosts }, keeper }, initialPolicy);
      return Object.fromEntries(
        plan({ ...input, failed: ['e1'] }).vms.map((vm) => [
          vm.name,
          vm.outcome === 'start' ? vm.host : vm.refused.map(refusalText).join() || staysDownText(vm),
        ]),
      );
    };
    expect(outcomes({}).web).toContain('failover is off for e1');
    expect(outcomes({ protected: true })).toEqual({
      web: 'e2',
      local: expect.stringContaining('only e1 has the datastore local'),
      dmz: 'e2: it has no port group "DMZ"',
      new: 'e2: it runs hardware up to version 19, not 21',
      rac: expect.stringContaining('its disks have no lock'),
    });
    expect(outcomes({ protected: true, board: site.esxi.boardOf('e1') }).rac).toBe('e2');
    expect(outcomes({ protected: true, probe: undefined }).web).toContain('has not proved');
  }));
