import { expect, it } from 'vitest';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { localCopy } from '../../src/host/cluster/vmware-access/lastState.ts';
import { Journal, writeJournalCopy } from '../../src/host/vmware/failover/journal.ts';
import { emptyState, toStored } from '../../src/host/vmware/failover/state.ts';
import { readKeeperState } from '../../src/host/vmware/keeperState.ts';

it('a standby replaces the copy of the journal by an older one only once the keeper is elsewhere', () =>
  VmwareSite.run({ hosts: [], datastores: [] }, async (site) => {
    const host = site.host('n1');
    const play = async () => {
      const copy = await localCopy(host);
      const hostsAfterOldCopy = async () => {
        await writeJournalCopy(host, { ...toStored(emptyState()), stamp: 1 });
        return (await readKeeperState(copy, [])).journal.hosts;
      };
      const journal = await Journal.open(host, { ...copy, folder: `${copy.folder}-disk` }, ['e1'], undefined);
      const web = {
        uuid: crypto.randomUUID(),
        name: 'web',
        vmx: '/vmfs/volumes/a/web/web.vmx',
        memory: 2 ** 30,
        vcpus: 1,
        networks: [],
      };
      journal.failover.hosts.push({ name: 'e1', bootedAt: 1, wanted: [web] });
      expect(await journal.save()).toBe(true);
      expect(await hostsAfterOldCopy()).toMatchObject([{ wanted: [{ name: 'web' }] }]);
      await journal.close();
      expect(await hostsAfterOldCopy()).toEqual([]);
    };
    await site.outcome(play());
  }));
