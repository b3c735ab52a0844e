import { rmSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import * as steps from '../../src/embedded/testing/moveSteps.ts';
import { repository, VmwareSite, vmFolder } from '../../src/embedded/testing/vmwareSite.ts';
import { moveStorage, previewOn } from './run/chores.ts';

/* A replica may be all that is left of a VM. */

beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

const uuid = uuidOf('web');
const problems = async (site) => (await site.health('n1')).problems.map(({ title }) => title).join();
const running = (site) =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));

describe('of a VM on KVM', () => {
  const linux = { sharesNothing: true, vms: [{ name: 'web', host: 'n3', local: true }] };
  const withSite = (test) =>
    VmwareSite.run({ hosts: [], datastores: [], linux }, async (site) => {
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 300, peer: 'n1' } },
      });
      await site.wait(40);
      await site.task(
        'n3',
        await site.ask('n3', { kind: 'back-up', vm: { uuid, name: 'web' }, repository: 'Main' }),
      );
      site.write('web');
      await site.order('n3', 'vm.power', { uuids: [uuid], action: 'force-off' });
      await site.wait(30);
      await test(site);
    });
  const notesOn = async (site, host) => {
    const restore = {
      folder: repository,
      vm: uuid,
      point: site.points('web')[0].name,
      to: { kind: 'in-place', start: 'when-complete' },
    };
    return (await site.order(host, 'backup.previewRestore', restore)).notes.join();
  };
  const remove = (site) => site.order('n1', 'replica.set', { vms: { [uuid]: null } });

  it('whose disk is lost: a roll-back warns, and it is deleted only after the VM', () =>
    withSite(async (site) => {
      expect(await notesOn(site, 'n3')).not.toContain('replica');
      rmSync(site.cluster.at(site.cluster.guests.copiesOf(uuid)[0].disk, 'n3'));
      await site.wait(30);
      expect(await notesOn(site, 'n3')).toContain('n1 has a replica of web');
      await expect(remove(site)).rejects.toThrow('all that is left');
      await site.outcome(site.host('n3').hypervisor.undefine(uuid));
      await site.wait(30);
      expect(await notesOn(site, 'n3')).toContain('n1 has a replica of web');
      await remove(site);
    }));

  it('whose holder is off: a restore warns', () =>
    withSite(async (site) => {
      site.cluster.kill('n1');
      await site.wait(50);
      expect(await notesOn(site, 'n3')).not.toContain('replica');
      await site.outcome(site.host('n3').hypervisor.undefine(uuid));
      await site.wait(30);
      expect(await notesOn(site, 'n3')).toContain('n1 may have a replica of web');
    }));

  it('which has missed the shutdown of its host: the admin is told how to start it', () =>
    withSite(async (site) => {
      // Unlike n1, which takes over, n2 learns of the shutdown only when it is told to start the VM.
      await site.order('n1', 'replica.set', {
        vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS: 300, peer: 'n2' } },
      });
      await site.order('n3', 'vm.power', { uuids: [uuid], action: 'start' });
      await site.wait(60);
      site.cluster.host('n3').dataDisk.fault = 'read-only';
      await site.wait(30);
      void site.cluster.shutDown('n3');
      await site.wait(120);
      expect(running(site)).toEqual([]);
      expect(site.letters.at(-1).text).toContain('start it from its replica ("vmcl replica start" on n2)');
    }));

  it('whose dead host is removed: it is reported, a restore warns, and it starts', () =>
    withSite(async (site) => {
      site.cluster.kill('n3');
      await site.wait(50);
      await site.outcome(site.membership.remove('n3'));
      await site.wait(30);
      expect(await problems(site)).toContain('n1 still has its replica');
      expect(await notesOn(site, 'n2')).toContain('n1 has a replica of web');
      await site.order('n1', 'replica.start', { uuid, acceptedS: 999 });
      await site.wait(30);
      expect(running(site)).toEqual([['n1', [1]]]);
      expect(await problems(site)).not.toContain('still has its replica');
    }));
});

describe.each([{ peer: 'e2' }, { peer: 'n2', folder: vmFolder }])('of a VM on ESXi, on $peer', (wish) => {
  const description = {
    diskBytes: 2 ** 20,
    hosts: [{ name: 'e1' }, { name: 'e2' }],
    datastores: [
      { name: 'e1', hosts: ['e1'] },
      { name: 'e2', hosts: ['e2'] },
      { name: 'ssd', hosts: ['e1'] },
      { name: 'shared' },
    ],
    vms: [{ name: 'web', host: 'e1' }],
  };
  const withSite = (test) =>
    VmwareSite.run(description, async (site) => {
      site.write('web');
      await steps.protectHosts(site);
      await site.order('n1', 'replica.set', {
        vms: {},
        vmware: { [uuid]: { name: 'web', intervalS: 300, mostLossS: 900, ...wish } },
      });
      await site.wait(60);
      await test(site);
    });
  const clone = (site, where) => site.esxi.add({ vms: [{ name: 'clone', uuid, ...where }] });
  const coldOnE2 = { host: 'e2', datastore: 'e2', running: false };
  const startable = async (site) =>
    (await site.section()).keeper.hosts.flatMap(({ state }) =>
      state.vms.flatMap(({ name, replica }) => (replica?.host ? name : [])),
    );
  async function loseHost(site) {
    site.esxi.shutDownVm('web');
    await site.wait(40);
    site.esxi.cutPower('e1');
    await site.wait(60);
    await site.order('n1', 'vmware.remove', { name: 'e1', force: true });
    await site.wait(400);
  }

  it.each([
    [coldOnE2, 'all its VMs are running'],
    [{ host: 'e1', datastore: 'ssd' }, '1 of 2 VMs is down'],
  ])('the VM fails over beside the clone %j', (where, mail) =>
    withSite(async (site) => {
      clone(site, where);
      await site.wait(30);
      expect(await startable(site)).toEqual(['web']);
      site.esxi.cutPower('e1');
      await site.wait(200);
      expect(running(site)).toEqual([[wish.peer, [1]]]);
      expect(site.mails.filter((each) => /has ended|running again/.test(each)).at(-1)).toContain(mail);
    }),
  );

  it('a clone that outlives the VM does not overwrite it', () =>
    withSite(async (site) => {
      clone(site, coldOnE2);
      await loseHost(site);
      expect(await problems(site)).toContain('other files than those on e2');
      await site.order(wish.folder ? 'n2' : 'n1', 'replica.start', { uuid, acceptedS: 999 });
      expect(running(site)).toEqual([[wish.peer, [1]]]);
    }));

  it.each(['e2', 'shared'])('nor does an old copy that is registered on %s after the loss', (datastore) =>
    withSite(async (site) => {
      await loseHost(site);
      clone(site, { ...coldOnE2, datastore });
      await site.wait(400);
      expect(await problems(site)).toContain('other files than those on e2');
      await site.order(wish.folder ? 'n2' : 'n1', 'replica.start', { uuid, acceptedS: 9999 });
      expect(running(site)).toEqual([[wish.peer, [1]]]);
    }),
  );

  it('the replica is reported and listed after its host is removed, and starts', () =>
    withSite(async (site) => {
      await loseHost(site);
      expect(site.mails.join()).toContain('No ESXi host has web any more');
      const { states } = await site.order('n3', 'vm.states', { uuid, withBackups: false });
      expect(states).toMatchObject([{ kind: 'replica', place: wish.peer }]);
      await site.order(states[0].node, 'replica.start', { uuid, acceptedS: states[0].lossS });
      expect(running(site)).toEqual([[wish.peer, [1]]]);
    }));

  it('a restore warns of it after its host is removed', () =>
    withSite(async (site) => {
      await site.backUp('web');
      await loseHost(site);
      expect((await previewOn(site, 'n3')).notes.join()).toMatch(/a replica .* given up/);
    }));

  it.each([
    ['ssd', ['web']],
    ['shared', []],
  ])('after its files have moved to %s, it counts for %j', (datastore, names) =>
    withSite(async (site) => {
      await moveStorage(site, datastore);
      expect(await startable(site)).toEqual(names);
      await site.wait(300);
      expect(site.mails.join()).not.toContain('would not restart');
      expect((await problems(site)).includes('needs no replica')).toBe(datastore === 'shared');
    }),
  );
});
