import { beforeAll, expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { forgetMirror, mirrorsFolder } from '../../src/host/store/mirrors/mirrorFiles.ts';
import { namesIn } from '../../src/host/util/filesIfThere.ts';

// Virtual time does not wait for an import.
beforeAll(() => import('../../src/host/backup/worker/replicaWorkers.ts'));

/** Two hosts and a witness. `web` runs on n1, and `db` on n2, each with a replica on the other. n3 is new. */
const withSite = (play) => {
  const vms = [
    { name: 'web', host: 'n1', local: true },
    { name: 'db', host: 'n2', local: true },
  ];
  const linux = { hosts: ['n1', 'n2', 'n3'], spare: ['n3'], sharesNothing: true, witness: true, vms };
  return VmwareSite.run({ hosts: [], datastores: [], linux }, async (site) => {
    const wish = (name, peer) => [uuidOf(name), { name, intervalS: 10, mostLossS: 300, peer }];
    await site.order('n1', 'replica.set', { vms: Object.fromEntries([wish('web', 'n2'), wish('db', 'n1')]) });
    await site.wait(40);
    await play(site);
  });
};

/** The successor has the replica of `web`, although its settings name n2, and fails it over. */
async function expectProtected(site) {
  expect(site.runsOn('web')).toEqual(['n1']);
  await site.wait(90);
  site.cluster.kill('n1');
  await site.wait(90);
  expect(site.runsOn('web')).toEqual(['n3']);
}

it('a dead host is replaced, and the replica of its VM that was off can start', () =>
  withSite(async (site) => {
    await site.order('n2', 'vm.power', { uuids: [uuidOf('db')], action: 'force-off' });
    await site.wait(30);
    site.cluster.kill('n2');
    await site.wait(60);
    await site.outcome(site.membership.replace('n2', 'n3'));
    await site.order('n1', 'replica.start', { uuid: uuidOf('db'), acceptedS: 999 });
    expect(site.runsOn('db')).toEqual(['n1']);
    await expectProtected(site);
  }));

it('a host that works is replaced, and keeps its VM, which starts nowhere else', () =>
  withSite(async (site) => {
    await site.outcome(site.membership.replace('n2', 'n3'));
    await expectProtected(site);
    expect(site.runsOn('db')).toEqual(['n2']);
  }));

it('the quorum disk of a listed host is forgotten only in a change that has stopped the engine', () =>
  withSite(async (site) => {
    const host = site.host('n1');
    const forget = (home) => site.outcome(forgetMirror(host, home, false));
    site.cluster.installations.of('n1').config.unfinishedChange = 'Replace n2';
    await expect(forget('n2')).rejects.toThrow('not been removed');
    await site.order('n1', 'ha.pause', { minutes: 10 });
    await expect(forget('n1')).rejects.toThrow('not been removed');
    await forget('n2');
    expect(await site.outcome(mirrorsFolder(host).then(namesIn))).toEqual(['n1']);
  }));
