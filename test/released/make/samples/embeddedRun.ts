import { rename } from 'node:fs/promises';
import type { BackupRequest } from '../../../../src/contract/backups/backupRequest.ts';
import { initialPolicy } from '../../../../src/contract/cluster/policy.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import {
  offerUpdates,
  setDiskFault,
  setPackageFault,
  setStartFault,
} from '../../../../src/embedded/breakage.ts';
import { uuidOf } from '../../../../src/embedded/description.ts';
import { repository, type VmwareSite, vmFolder } from '../../../../src/embedded/testing/vmwareSite.ts';
import { jobFor } from '../../../../src/host/api/monitoring/testing/statuses.ts';
import { setNotifications } from '../../../../src/host/cluster/notify/settings.ts';
import { acknowledge } from '../../../../src/host/cluster/policy/acknowledged.ts';
import { setPolicy } from '../../../../src/host/cluster/policy/policy.ts';
import { type Files, filesIn, type Recording } from '../../formats/recording.ts';
import { SiteRecorder, vmcl } from './siteRecorder.ts';

const uuid = uuidOf('web');
const ofWeb = { vm: { uuid, name: 'web' }, repository: 'Main' };
const localWeb = { name: 'web', host: 'n3', local: true, autostart: true };
const wish = { name: 'web', intervalS: 300, mostLossS: 900 };
const by = 'admin';

// Virtual time does not wait for a module to load.
await import('../../../../src/host/backup/worker/replicaWorkers.ts');

export const stories = [
  failover,
  rivalCopies,
  replicas,
  vmware,
  singleHost,
  watchdog,
  pausedSurvivor,
  siteStop,
  lostWitness,
  stoppedUpdate,
  lostPoint,
];

/** Takes embedded hosts through the work and the troubles during which they store something. Time is virtual. */
export async function recordEmbedded(): Promise<Recording> {
  const recorder = new SiteRecorder();
  for (const story of stories) await story(recorder);
  return recorder.recording;
}

async function power(site: VmwareSite, action: 'kill' | 'powerOn', host: string): Promise<void> {
  site.cluster[action](host);
  await site.wait(60);
}

async function finish(site: VmwareSite, host: string, id: string): Promise<void> {
  const { error } = await site.task(host, id);
  if (error !== undefined) throw new MinimeError(error);
}

const restoreOf = (site: VmwareSite, start: 'no' | 'at-once'): BackupRequest => ({
  kind: 'restore',
  ...ofWeb,
  point: site.points('web')[0]?.name ?? '',
  to: { kind: 'in-place', start },
});

/** Sets all channels up, and lets each fail, so that the outbox fills. Embedded hosts send nothing but events. */
async function breakChannels(site: VmwareSite): Promise<void> {
  const url = 'https://chat.invalid/throw-away';
  const channels = { email: { to: ['admin@example.org'] }, webhook: { url }, ping: { url } };
  await site.outcome(setNotifications(site.host(), channels, { revision: 1, by }));
  const { options } = site.cluster;
  const { onEvent } = options;
  options.onEvent = (event) => {
    if (/^(e-mail to|webhook at|ping at) /.test(event.text))
      throw new MinimeError({ kind: 'unreachable', message: 'The server does not answer.' });
    onEvent(event);
  };
}

function failover(recorder: SiteRecorder): Promise<void> {
  const vms = [
    { ...localWeb, host: 'n2' },
    { name: 'files', host: 'n3', local: true },
    { name: 'db', host: 'n3', autostart: true },
    { name: 'mail', host: 'n1' },
  ];
  return recorder.play('a failover', { hosts: [], linux: { vms } }, async (site) => {
    const { cluster } = site;
    await recorder.output(site, 'n1', 'peers', 'peers');
    await vmcl(site, 'n2', 'autostart keep web');
    const rules = { vms: { [uuidOf('db')]: { preferredHosts: ['n2'] } }, groups: [] };
    await site.outcome(setPolicy(site.host(), { ...initialPolicy, rules }, by));
    const problem = { problem: 'fencing-never-tested||', title: 'Not tested.', severity: 'warning' } as const;
    await site.outcome(acknowledge(site.host(), [{ ...problem, forHours: 8 }], by));
    await breakChannels(site);
    // Hosts that cannot call each other ask their questions through the CIB.
    cluster.network.closePort('n1', ['n2']);
    cluster.network.closePort('n2', ['n1']);
    cluster.host('n3').plugged = false;
    recorder.everyMs = 250;
    await site.order('n1', 'drill.begin', { target: 'n3', by, expected: { [uuidOf('db')]: 'n2' } });
    await site.wait(40);
    recorder.everyMs = 2000;
    cluster.network.mend();
    await power(site, 'powerOn', 'n3');
    setDiskFault(cluster, 'n1', 'read-only');
    await site.order('n1', 'maintenance.enter', {});
    await site.wait(40);
  });
}

function watchdog(recorder: SiteRecorder): Promise<void> {
  return recorder.play('a test of a watchdog', { hosts: [], linux: { vms: [localWeb] } }, async (site) => {
    await site.order('n1', 'watchdog.test', { target: 'n2', by });
    await site.wait(10);
  });
}

function pausedSurvivor(recorder: SiteRecorder): Promise<void> {
  const linux = { hosts: ['n1', 'n2'], witness: true, sharesNothing: true };
  return recorder.play('a survivor that pauses', { hosts: [], linux }, async (site) => {
    site.cluster.kill('n2');
    await site.wait(40);
    await site.order('n1', 'ha.pause', { minutes: 30, by });
    await site.wait(10);
  });
}

function siteStop(recorder: SiteRecorder): Promise<void> {
  const description = { linux: {}, vms: [{ name: 'web', host: 'e1' }] };
  return recorder.play('a stop of the site', description, async (site) => {
    await site.order('n1', 'vmware.protect', { hosts: ['e1', 'e2'] });
    await site.wait(20);
    await site.order('n1', 'site.setUps', { seconds: 300, by });
    await site.order('n1', 'site.stop', { withinS: 120, by });
    await site.wait(60);
    for (const name of site.members) site.cluster.powerOn(name);
    await site.wait(60);
  });
}

function stoppedUpdate(recorder: SiteRecorder): Promise<void> {
  return recorder.play('an update of all hosts', { hosts: [], linux: { vms: [localWeb] } }, async (site) => {
    offerUpdates(site.cluster, 'with-kernel');
    setPackageFault(site.cluster, 'n3', 'question', true);
    await recorder.output(site, 'n1', 'update-preview', 'update preview');
    await site.order('n1', 'update.begin', { mayStop: [uuid], by });
    await site.wait(240);
    await recorder.output(site, 'n1', 'update-status', 'update status');
  });
}

function lostWitness(recorder: SiteRecorder): Promise<void> {
  const linux = { hosts: ['n1', 'n2'], witness: true, sharesNothing: true };
  return recorder.play('a stop without witness and calls', { hosts: [], linux }, async (site) => {
    const { network, engine } = site.cluster;
    network.isWitnessUp = false;
    engine.networkChanged();
    await site.wait(210);
    network.closePort('n2', ['n1']);
    await site.order('n1', 'site.stop', { withinS: 120, by });
    await site.wait(10);
  });
}

/** An admin deletes one restore point, and another vanishes and comes back. */
function lostPoint(recorder: SiteRecorder): Promise<void> {
  return recorder.play('a lost restore point', { hosts: [], linux: { vms: [localWeb] } }, async (site) => {
    recorder.everyMs = 60_000;
    for (const _ of [1, 2]) await finish(site, 'n3', await site.ask('n3', { kind: 'back-up', ...ofWeb }));
    const [, point = ''] = site
      .points('web')
      .map(({ name }) => name)
      .sort();
    await site.order('n1', 'backup.delete', { folder: repository, vm: uuid, point });
    const folder = site.cluster.at(`${repository}/${uuid}`);
    await rename(folder, `${folder}.away`);
    await site.wait(900);
    await rename(`${folder}.away`, folder);
    await site.wait(700);
  });
}

/** Two hosts each restore the same VM while the other is off. */
function rivalCopies(recorder: SiteRecorder): Promise<void> {
  const description = { hosts: [], linux: { vms: [localWeb] }, timing: { diskCopyMs: 6000 } };
  return recorder.play('rival copies', description, async (site) => {
    await finish(site, 'n3', await site.ask('n3', { kind: 'back-up', ...ofWeb }));
    await power(site, 'kill', 'n3');
    await site.outcome(site.membership.remove('n3'));
    await power(site, 'kill', 'n2');
    await finish(site, 'n1', await site.ask('n1', restoreOf(site, 'no')));
    site.cluster.kill('n1');
    await power(site, 'powerOn', 'n2');
    await site.order('n2', 'fence.confirm', { target: 'n1' });
    await site.wait(60);
    await finish(site, 'n2', await site.ask('n2', restoreOf(site, 'no')));
    await power(site, 'powerOn', 'n1');
    await recorder.output(site, 'n1', 'copies-list-disputed', 'copies list');
    await vmcl(site, 'n1', 'copies choose web --host n1 --yes');
    await site.wait(10);
    await recorder.output(site, 'n1', 'copies-list', 'copies list');
    await vmcl(site, 'n2', 'copies remove web --host n2 --yes');

    const id = await site.ask('n1', restoreOf(site, 'at-once'));
    await site.wait(60, () => site.runsOn('web').length > 0);
    await recorder.look(site, filesIn({ repository: site.cluster.at(repository) }));
    await finish(site, 'n1', id);
  });
}

function replicas(recorder: SiteRecorder): Promise<void> {
  const linux = { sharesNothing: true, hosts: ['n1', 'n2', 'n3', 'n4'], vms: [localWeb] };
  return recorder.play('replicas', { hosts: [], datastores: [], linux }, async (site) => {
    await site.order('n1', 'replica.set', { vms: { [uuid]: { ...wish, peer: 'n1' } } });
    await site.wait(40);
    await recorder.output(site, 'n3', 'replica-list-sent', 'replica list');
    await recorder.output(site, 'n1', 'replica-list-held', 'replica list');
    await power(site, 'kill', 'n3');
    await power(site, 'powerOn', 'n3');
    await recorder.output(site, 'n3', 'replica-list-old', 'replica list');
    await power(site, 'kill', 'n4');
    await site.outcome(site.membership.remove('n4'));
    for (const host of ['n2', 'n3']) site.cluster.network.closePort(host, ['n1']);
    await site.order('n1', 'vm.power', { uuids: [uuid], action: 'shut-down', by });
    await site.wait(60);
  });
}

function vmware(recorder: SiteRecorder): Promise<void> {
  const hosts = ['e1', 'e2'];
  const description = {
    linux: {},
    datastores: [{ name: 'shared' }, ...hosts.map((host) => ({ name: `local-${host}`, hosts: [host] }))],
    vms: [
      { name: 'web', host: 'e1', datastore: 'local-e1', autostart: true },
      { name: 'crm', host: 'e1', autostart: true },
      { name: 'app', host: 'e2' },
    ],
  };
  return recorder.play('VMware', description, async (site) => {
    const boards = Object.fromEntries(hosts.map((host) => [host, site.esxi.boardOf(host)]));
    await site.order('n1', 'vmware.protect', { hosts, boards });
    await site.wait(20);
    await recorder.output(site, 'n1', 'vmware-rehearse', 'vmware rehearse e1');
    await site.order('n1', 'replica.set', { vms: {}, vmware: { [uuid]: { ...wish, peer: 'e2' } } });
    await site.wait(60);
    await recorder.output(site, 'n1', 'replica-list-vmware', 'replica list');
    await recorder.look(site, replicaFiles(site));

    const uuids = [uuidOf('app')];
    const target = { to: 'n2', folder: vmFolder, repository: 'Main' };
    await site.order('n1', 'vmware.move', { order: { kind: 'prepare', uuids, ...target } });
    await site.phase('app', 'ready');
    await site.order('n1', 'vmware.move', { order: { kind: 'switch', uuids } });
    await site.phase('app', 'moved');
    site.esxi.crashVm('crm', 'e1');
    await site.wait(60);
    site.esxi.cutPower('e1');
    await site.wait(120);
    recorder.everyMs = 250;
    await site.wait(2);
    await site.order('n1', 'vmware.act', { host: 'e2', uuids: [uuidOf('crm')], action: 'shut-down' });
    await site.wait(15);
  });
}

/** The disks of a replica are left out, because their format is VMware's. */
const replicaFiles = (site: VmwareSite): Files =>
  Object.fromEntries(
    [...site.esxi.datastores.values()]
      .flatMap(({ files }) => [...files])
      .filter(([path]) => path.includes('replica+') && !path.endsWith('.vmdk'))
      .map(([path, { bytes }]) => [
        ['vms', ...path.split('/').slice(-2)].join('/'),
        bytes.toString('base64'),
      ]),
  );

/** The load, the summary and the report about a VM in no job all take many minutes. */
function singleHost(recorder: SiteRecorder): Promise<void> {
  const vms = ['web', 'db'].map((name) => ({ name, host: 'n1' }));
  return recorder.play(
    'a single host',
    { hosts: [], linux: { hosts: ['n1'], single: true, vms } },
    async (site) => {
      recorder.everyMs = 20_000;
      const repositories = [
        { name: 'Main', folder: repository },
        { name: 'Absent', folder: '/shared/absent' },
      ];
      const jobs = repositories.map(({ name }) =>
        jobFor({ kind: 'only', vms: [uuid] }, { name, repository: name }),
      );
      const settings = { repositories, jobs };
      await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: by });
      await breakChannels(site);
      const summaryAt = new Date(site.clock.now() + 300_000).toTimeString().slice(0, 5);
      const channels = { email: { to: ['admin@example.org'] }, webhook: null, summaryAt };
      await site.outcome(setNotifications(site.host(), channels, { revision: 2, by }));
      await site.wait(1400);
      await recorder.look(site, filesIn({ repository: site.cluster.at(repository) }));
      recorder.everyMs = 2000;
      setStartFault(site.cluster, 'db', 'n1', { kind: 'fails' });
      site.cluster.reset('n1');
      await site.wait(75);
    },
  );
}
