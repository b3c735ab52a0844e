import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCore } from '../../electron/console/testing/testCore.ts';
import { embeddedBackupMachine } from '../../src/contract/console-api/embedded.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { selectConcerns } from '../../src/health/problems/concerns.ts';
import { applySnapshot } from '../../src/ui/store/reduce.ts';
import { initialState } from '../../src/ui/store/state.ts';
import { launchInProcess } from './inProcess.ts';
import { patienceMs, type Snapshot } from './startedSite.ts';

const concernsOf = (snapshot: Snapshot) => {
  const { open, acknowledged } = selectConcerns(applySnapshot({ ...initialState(), linkUp: true }, snapshot));
  return {
    open: open.flatMap(({ finding }) => (finding.severity === 'info' ? [] : finding.title)),
    acknowledged: acknowledged.map(({ problem }) => problem.finding.id).sort(),
  };
};

async function start(options: object) {
  const dataFolder = await mkdtemp(join(tmpdir(), 'minime-embedded-'));
  const core = await TestCore.start({ dataFolder, launchEmbedded: launchInProcess });
  onTestFinished(async () => {
    await core.stop();
    await rm(dataFolder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  });
  await core.call('embedded.start', { speed: 5, vms: 6, esxi: false, ...options });
  const until = async (what: string, holds: (now: Snapshot) => boolean | undefined): Promise<Snapshot> => {
    let now = await core.call('snapshot', {});
    const look = async () => holds((now = await core.call('snapshot', {}))) === true;
    await core.until(look, () => `${what}; ${JSON.stringify(concernsOf(now))}`, patienceMs);
    return now;
  };
  const isCalm = (acknowledged: string[]) => (now: Snapshot) =>
    now.embedded?.state === 'running' &&
    JSON.stringify(concernsOf(now)) === JSON.stringify({ open: [], acknowledged });
  return { core, until, calm: (...ids: string[]) => until('no open warning', isCalm(ids)) };
}

it('a new single host has no open warning', async () => {
  const { calm } = await start({ hosts: 1 });
  expect(concernsOf(await calm('backup-no-job', 'notifications-off')).open).toEqual([]);
}, 300_000);

it('two new hosts without shared storage have no open warning, a witness, and a machine for their backups', async () => {
  const { core, until, calm } = await start({ hosts: 2, sharesNothing: true });
  const untested = ['fencing-never-tested', 'notifications-off', 'watchdog-not-tested'];
  const { hosts, embedded } = await calm('backup-no-job', ...untested);
  const fencing = { method: 'sbd-watchdog', devices: [] };
  expect(hosts[0]?.sections.cluster).toMatchObject({ fencing, witness: { votes: true } });

  const clusterId = embedded?.clusters[0]?.id ?? '';
  const { machine: address, user, folder: there } = embeddedBackupMachine;
  const { folder } = await core.call('backups.prepareMachine', {
    clusterId,
    machine: { address, user },
    folder: there,
  });
  const job = {
    ...{ name: 'Nightly', repository: 'Main', vms: { kind: 'all', except: [] }, limit: 0, verify: 'no' },
    schedule: { days: [1], times: ['02:00'] },
    retention: { last: 3, days: 0, weeks: 0, months: 0, years: 0 },
  };
  const settings = { repositories: [{ name: 'Main', folder }], jobs: [job] };
  await core.call('backups.set', { clusterId, settings, revision: 0 });
  const backedUp = (now: Snapshot) =>
    now.hosts.flatMap(({ sections }) => sections.backups?.vms ?? []).filter(({ last }) => last !== undefined);
  await until('all VMs to be backed up', (now) => backedUp(now).length === 6);
  await calm(...untested);

  await core.call('embedded.act', { action: { kind: 'kill-host', host: 'embedded-2' } });
  await until('the survivor to run the VM of its partner', (now) =>
    now.embedded?.vms.some(
      ({ name, host, state }) => name === 'directory' && host === 'embedded-1' && state === 'running',
    ),
  );
  const [node, vm] = ['embedded-1', { uuid: uuidOf('dns'), name: 'dns' }];
  const { points } = await core.call('backups.points', { clusterId, node, folder, vm: vm.uuid });
  const to = { kind: 'new-vm', name: 'dns-copy', start: 'at-once' };
  const request = { kind: 'restore', vm, repository: 'Main', point: points[0]?.name, to };
  const { id } = await core.call('backups.ask', { clusterId, node, request });
  const taskIn = ({ hosts }: Snapshot) =>
    hosts.flatMap(({ sections }) => sections.backups?.tasks ?? []).find((task) => task.id === id);
  const task = taskIn(await until('the restore to end', (now) => taskIn(now)?.endedAt !== undefined));
  expect(task?.error).toBeUndefined();
  expect(task?.result).toContain('dns-copy');
}, 600_000);
