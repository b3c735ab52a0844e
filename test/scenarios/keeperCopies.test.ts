import { expect, it } from 'vitest';
import { protectHosts } from '../../src/embedded/testing/moveSteps.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';

it("the keeper's state is copied only after a change", () =>
  VmwareSite.run(
    {
      hosts: [{ name: 'e1' }, { name: 'e2' }],
      datastores: [{ name: 'shared' }],
      vms: [{ name: 'web', host: 'e1' }],
    },
    async (site) => {
      const ask = (known) =>
        site.outcome(site.host('n2').peers.call('n1', 'vmware.keeperState', { known }, { timeoutMs: 5000 }));
      await protectHosts(site, ['e1', 'e2']);
      await site.wait(60);
      const { version } = await ask('');
      await site.wait(60);
      expect((await ask(version)).signed).toBeUndefined();
      site.esxi.shutDownVm('web');
      await site.wait(60);
      expect((await ask(version)).signed).toContain('"power":"off"');
    },
  ));
