import { expect, it } from 'vitest';
import { crashVm } from '../../src/embedded/breakage.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { stateOf } from '../../src/health/judge.ts';
import { selectProblems } from '../../src/health/problems/problems.ts';
import { selectClusters } from '../../src/health/site/clusters.ts';
import { planFailures } from '../../src/host/agent/health/planFailures.ts';
import { giveMoveCommand } from '../../src/host/vmware/moves/commands.ts';
import { selectInventory } from '../../src/ui/features/vms/rows/inventory.ts';

/* What the list of VMs makes of the reports of embedded hosts. */

const both = { linux: { vms: [{ name: 'wiki', host: 'n2' }] }, vms: [{ name: 'web', host: 'e1' }] };

async function shown(site, change = (_reports) => undefined) {
  const { reports } = await site.health();
  change(reports);
  const state = stateOf(reports, undefined);
  const [readiness] = Object.values(await site.outcome(planFailures(site.host(), state, reports)));
  const rows = Object.fromEntries(selectInventory(state).map((row) => [row.name, row]));
  return { ...rows, readiness, cluster: selectClusters(state)[0], problems: selectProblems(state) };
}

async function loseDisk({ cluster }) {
  crashVm(cluster, 'wiki');
  cluster.guests.deleted.add(cluster.guests.named('wiki').disk);
}

async function crashOften(site) {
  for (let time = 0; time < 6; time++) {
    crashVm(site.cluster, 'wiki');
    await site.wait(60);
  }
}

it.each([
  ['has lost its disk', loseDisk, /disk|file/],
  ['keeps crashing', crashOften, /crashed/],
])('a VM that %s is down until it is left off', (_case, breakIt, why) =>
  VmwareSite.run(both, async (site) => {
    await site.wait(30);
    await breakIt(site);
    await site.wait(60);
    expect((await shown(site)).wiki).toMatchObject({
      views: { down: true },
      status: { tone: 'error', because: expect.stringMatching(why) },
    });
    await site.order('n2', 'vm.decide', { uuids: [uuidOf('wiki')], what: 'leave-off', by: 'anna' });
    await site.wait(30);
    expect((await shown(site)).wiki.views.down).toBe(false);
  }),
);

it('promises nothing for a VM whose hypervisor does not tell its state', () =>
  VmwareSite.run(both, async (site) => {
    await site.wait(60);
    const { wiki, readiness } = await shown(site, ([, n2]) => {
      n2.status.sections.vms.vms[0].state = 'unknown';
    });
    expect(wiki).toMatchObject({ restart: 'unknown', protection: { tone: 'unknown' } });
    expect(readiness.hosts.map(({ host }) => host)).toEqual(['n1', 'n3']);
  }));

it('a VM of ESXi tells that its storage is lost, for as long as it is', () =>
  VmwareSite.run(both, async (site) => {
    for (const isThere of [false, true]) {
      site.esxi.setStorage('e1', isThere);
      await site.wait(10);
      const { because } = (await shown(site)).web.status;
      expect(because).toBe(isThere ? undefined : 'e1 has lost the storage of web.');
    }
  }));

it.each(['move', 'failover'])('a %s to KVM cannot go through a vault', (what) =>
  VmwareSite.run(both, async (site) => {
    const settings = { repositories: [{ name: 'Far', folder: 'vault://far' }], jobs: [] };
    await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
    const uuids = [uuidOf('web')];
    const target = { to: 'n2', folder: vmFolder, repository: 'Far' };
    await expect(
      what === 'move'
        ? site.outcome(giveMoveCommand(site.host(), { kind: 'prepare', uuids, ...target }, 'anna'))
        : site.order('n1', 'vmware.toKvm', { uuids, target }),
    ).rejects.toThrow('Far is a vault');
  }),
);

it('the last vote concerns only the VMs of hosts that vote, but a lost quorum all', () =>
  VmwareSite.run(both, async (site) => {
    await site.wait(60);
    const verdicts = async (quorate) => {
      const { wiki, web } = await shown(site, (reports) => {
        for (const { status } of reports) {
          for (const known of status.sections.vmware.settings.hosts) known.protected = true;
          status.sections.cluster.quorate = quorate;
          status.sections.cluster.members[2].online = false;
        }
      });
      return [wiki.restart, web.restart];
    };
    expect(await verdicts(true)).toEqual(['last-vote', 'restarts']);
    expect(await verdicts(false)).toEqual(['no-quorum', 'no-quorum']);
  }));

it('a single host warns of a VM that it may not restart, without a word of other hosts', () =>
  VmwareSite.run(
    { linux: { single: true, hosts: ['n1'], vms: [{ name: 'db', host: 'n1' }] }, vms: [] },
    async (site) => {
      await site.wait(60);
      const titles = async (isProtected) => {
        const { problems } = await shown(site, ([n1]) => {
          n1.status.sections.vms.vms[0].protection.protected &&= isProtected;
        });
        return problems.flatMap(({ finding }) => (finding.id === 'vms-unprotected' ? finding.title : []));
      };
      expect(await titles(true)).toEqual([]);
      expect(await titles(false)).toEqual(['1 running VM may not be started again']);
    },
  ));

it('calls no VM protected on the last host that is up', () =>
  VmwareSite.run(both, async (site) => {
    await site.wait(60);
    const { wiki } = await shown(site, ([, n2]) => {
      for (const member of n2.status.sections.cluster.members) member.online = member.name === 'n2';
    });
    expect(wiki.protection).toMatchObject({ tone: 'warning', word: 'no other host is up' });
  }));
