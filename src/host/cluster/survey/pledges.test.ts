import { expect, it } from 'vitest';
import { confirmedByHand } from '../../adapters/linux/pacemaker/loss.ts';
import { startOnKvm } from '../../copies/gate.ts';
import { MembersWatch, withdrawPledge } from '../../store/pledging.ts';
import {
  defineCopy,
  type FakeCluster,
  fakeCluster,
  generationOf,
  record,
  stateOn,
  web,
} from '../../testing/fakeCluster.ts';
import { mayRunVms } from './fates.ts';
import { storePledge } from './pledges.ts';

/** The hosts share no storage and are fenced by their watchdogs. web runs on n3. */
async function sharingNothing(): Promise<FakeCluster> {
  const cluster = await fakeCluster();
  for (const fake of [cluster.n1, cluster.n2, cluster.n3]) {
    fake.config &&= { ...fake.config, sharedFolders: [], fencing: { method: 'sbd-watchdog', devices: [] } };
    fake.host.heartbeats.fencedRun = async () => 'first run of SBD';
  }
  defineCopy(cluster.n3, 'web', 'running');
  return cluster;
}

/** Cuts n3 off, lets the engine report it as fenced, and returns whether n1 would start its VMs. */
async function failsOver({ n1, silent }: FakeCluster, how = 'watchdog'): Promise<boolean> {
  silent.add('n3');
  n1.host.engine.lossOf = async () => ({ state: 'fenced', fencedAt: n1.now, how });
  return (await mayRunVms(n1.host, ['n3'])).length === 0;
}

it('the VMs of a host that has pledged fail over', async () => {
  const cluster = await sharingNothing();
  await new MembersWatch(cluster.n3.host).look();
  expect(await failsOver(cluster)).toBe(true);
});

it('the VMs of a host that has never pledged wait for an admin', async () => {
  const cluster = await sharingNothing();
  expect(await failsOver(cluster)).toBe(false);
  expect(await failsOver(cluster, confirmedByHand)).toBe(true);
});

it('a host does not pledge before it has had quorum, because SBD would spare it', async () => {
  const cluster = await sharingNothing();
  cluster.n3.engine.quorate = false;
  await new MembersWatch(cluster.n3.host).look();
  expect(await failsOver(cluster)).toBe(false);
});

it('a host keeps taking its pledge back until a majority has heard that', async () => {
  const cluster = await sharingNothing();
  const { n3, silent } = cluster;
  await new MembersWatch(n3.host).look();
  silent.add('n1').add('n2');
  n3.host.clock.sleep = async () => void silent.delete('n2');
  await withdrawPledge(n3.host);
  expect(await failsOver(cluster)).toBe(false);
});

it('a pledge that arrives after it was taken back does not count', async () => {
  const cluster = await sharingNothing();
  await storePledge(cluster.n1.host, 'n3', { at: 2000, vms: 1, canBeFenced: false });
  await storePledge(cluster.n1.host, 'n3', { at: 1000, vms: 1, canBeFenced: true });
  expect(await failsOver(cluster)).toBe(false);
});

it('a host starts a VM that may have a replica only while SBD would reset it', async () => {
  const { n3 } = await sharingNothing();
  defineCopy(n3, 'web');
  await record(n3, { current: generationOf('web', 'n3') });
  n3.host.heartbeats.fencedRun = async () => undefined;
  await expect(startOnKvm(n3.host, web)).rejects.toThrow('another host could start');
  n3.host.heartbeats.fencedRun = async () => 'second run of SBD';
  n3.engine.quorate = false;
  await expect(startOnKvm(n3.host, web)).rejects.toThrow('another host could start');
  n3.engine.quorate = true;
  await startOnKvm(n3.host, web);
  expect(stateOn(n3)).toBe('running');
});
