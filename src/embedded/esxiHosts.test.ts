import { afterEach, describe, expect, it } from 'vitest';
import { offers } from '../contract/vmware/probe.ts';
import { readVmwareSettings } from '../host/cluster/vmware-access/settings.ts';
import { addEsxi } from './testing/esxi.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

describe('ESXi hosts of an embedded cluster', () => {
  let site: ThreeHosts;
  afterEach(() => site.cluster.close());

  it('are known to its hosts, and reached by all but one that is cut off', async () => {
    site = await ThreeHosts.start();
    addEsxi(site.cluster, { vms: [{ name: 'crm', host: 'e1' }] });
    const { home, hosts } = await site.outcome(readVmwareSettings(site.host('n2')));
    expect([home, ...hosts.map(({ name, probe }) => offers(probe, 'failover') && name)]).toEqual([
      'n1',
      'e1',
      'e2',
    ]);
    const login = { clusterId: site.cluster.id, clusterKey: site.cluster.clusterKeyOf('n1') };
    const seenBy = async (name: string): Promise<unknown[]> => {
      const { vmware } = site.host(name);
      const signs = await vmware.open(site.cluster.esxi.addressOf('e1'), login).signsOfLife();
      return [signs.ping, await vmware.reachesGateway()];
    };
    site.cluster.network.part(['n3']);
    expect(await site.outcome(Promise.all(['n2', 'n3'].map(seenBy)))).toEqual([
      [true, true],
      [false, false],
    ]);
  });
});
