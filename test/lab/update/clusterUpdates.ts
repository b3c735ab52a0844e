import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { version as current } from '../../../package.json' with { type: 'json' };
import { buildHostProgram } from '../../../scripts/build/hostProgram.ts';
import { type ClusterEvent, isSameEvent } from '../../../src/contract/cluster/events.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { selectClusters } from '../../../src/health/site/clusters.ts';
import type { Manifest } from '../../../src/host/backup/targets/repository/points/manifest.ts';
import { needsUpdate } from '../../../src/ui/features/deploy/cluster/updates.ts';
import { applySnapshot } from '../../../src/ui/store/reduce.ts';
import { initialState } from '../../../src/ui/store/state.ts';
import { runBackupTask } from '../../support/backupTasks.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { LabConsole } from '../../support/labConsole.ts';
import { endedFailover } from '../failover/ended.ts';
import { hostLogs } from '../hostLogs.ts';
import { Lab } from '../lab.ts';
import { bootsOf, hostsRunning } from '../runningGuests.ts';
import {
  addRetiredUnit,
  backupMachine,
  deployEarlier,
  type EarlierCluster,
  homes,
  retiredPath,
  retiredUnit,
} from './earlierCluster.ts';
import { buildEarlierRelease, type EarlierRelease, programOf } from './earlierRelease.ts';

/**
 * An earlier release deploys a cluster, and this one updates it, one host first. Meanwhile hosts of both releases
 * fail, each time with a host of the other release as owner of the failover. Each test continues the one before.
 */
const name = process.env.MINIME_LAB ?? 'update';
const hostNames = Object.keys(homes);
const begun = Date.now();
/** SBD and Pacemaker wait for most of a host's return. */
const returnMs = 240_000;
let lab: Lab;
let console_: LabConsole;
let cluster: EarlierCluster;
let hasFailed = false;

async function expectVersions(versions: string[], offersUpdate: boolean): Promise<void> {
  const shown = async () => {
    const snapshot = await console_.snapshot();
    const state = applySnapshot(initialState(), snapshot);
    return {
      versions: snapshot.hosts.map(({ connection }) => connection.vmclVersion),
      offersUpdate: selectClusters(state).some((one) => needsUpdate(one)(state)),
    };
  };
  await expect.poll(shown).toEqual({ versions, offersUpdate });
}

type Guests = Record<string, { host: string; boots: string[] }>;

/** Each VM must run exactly once. */
async function guests(): Promise<Guests> {
  const found = Object.values(homes).map(async (vm) => {
    const [host = '', ...others] = await hostsRunning(lab, vm);
    expect({ vm, runs: host !== '', others }).toEqual({ vm, runs: true, others: [] });
    return [vm, { host, boots: await bootsOf(lab, vm) }] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

const failovers: string[] = [];
/** A VM is left down if two hosts fail within this time after they started it: it may be the cause. */
const suspectMs = 60_000;
let lastStartAt = 0;

/**
 * Cuts the power of a host, and boots it again. Its VMs must restart once on others, and all others not notice.
 * Resolves with the owners of the failover.
 */
async function lose(host: string): Promise<string[]> {
  await sleep(Math.max(0, lastStartAt + suspectMs - Date.now()));
  const before = await guests();
  // The lab writes this file anew at each boot, without the key of the backups.
  const keysPath = '/root/.ssh/authorized_keys';
  const keys = await lab.exec(host, ['cat', keysPath]);
  const since = Date.now();
  await lab.kill(host);
  const record = await endedFailover(console_, cluster.clusterId, {
    kind: 'failover',
    failed: [host],
    since,
  });
  failovers.push(record.id);
  lastStartAt = Math.max(...record.vms.flatMap(({ attempts }) => attempts.map(({ startedAt }) => startedAt)));
  await lab.boot(host);
  await lab.exec(host, ['tee', keysPath], { stdin: keys });
  await console_.until('all hosts are healthy', (now) => isHealthy(now, hostNames.length), returnMs);
  const any: unknown = expect.any(String);
  const expected = Object.entries(before).map(([vm, guest]) => [
    vm,
    guest.host === host ? { host: any, boots: [...guest.boots, any] } : guest,
  ]);
  expect(await guests()).toEqual(Object.fromEntries(expected));
  return record.owners.map((each) => each.host);
}

/** The restore points of `db`, by repository. */
const points = new Map<string, object[]>();

/** The host that runs `db` adds a point to both repositories. It must build on the earlier ones, which stay. */
async function backUp(): Promise<void> {
  const [host = ''] = await hostsRunning(lab, 'db');
  for (const { name: repository, folder } of cluster.repositories) {
    const vm = { uuid: cluster.uuids.db ?? '', name: 'db' };
    await runBackupTask(console_, host, { kind: 'back-up', vm, repository });
    const argv = [hostPaths.command, 'backup', 'list', '--repository', folder, '--json'];
    const listed = JSON.parse(await lab.exec(host, argv)) as { points: Manifest[] };
    expect(listed.points).toMatchObject([
      ...(points.get(repository) ?? []),
      { host, disks: [{ origin: 1 }] },
    ]);
    // Only what the earlier release lists too.
    const known = listed.points.map(({ name, number, host: maker, checkpoint, files, disks }) => ({
      name,
      number,
      host: maker,
      checkpoint,
      files,
      disks: disks.map(({ image, hashes }) => ({ image, hashes: { sha256: hashes.sha256 } })),
    }));
    points.set(repository, known);
  }
}

/** What admins have set, as each host reports it. */
const settings = async () =>
  (await console_.snapshot()).hosts.map(({ sections: { policy, backups } }) => ({
    policy: policy?.policy,
    notifications: policy?.notifications,
    backups: backups?.settings,
  }));
const eventsOf = async (host: string): Promise<ClusterEvent[]> =>
  (await console_.view(host)).sections.history?.events ?? [];

const update = async () =>
  await console_.finished(
    (
      await console_.call('deploy.updateHostProgram', {
        clusterId: cluster.clusterId,
        reviewed: await review(),
      })
    ).operationId,
  );
const review = async (): Promise<string> =>
  (await console_.call('deploy.reviewUpdate', { clusterId: cluster.clusterId })).id;

/** Declares the tests of one release, inside a `describe`. */
export function testUpdateFrom(earlier: EarlierRelease): void {
  beforeAll(async () => {
    failovers.length = 0;
    points.clear();
    await buildHostProgram('out/host/vmcl.cjs');
    await buildEarlierRelease(earlier);
    lab = await Lab.fresh({ name, hosts: hostNames.length });
    cluster = await deployEarlier(lab, earlier);
    await addRetiredUnit(lab, 'n1');
    console_ = await LabConsole.open(lab);
    await console_.addHosts();
    await console_.until('the hosts are healthy', (now) => isHealthy(now, hostNames.length));
    await console_.confirmMembers();
  });
  afterEach(async ({ task }) => {
    if (task.result?.state !== 'fail' || hasFailed) return;
    hasFailed = true;
    console.log(await hostLogs(lab, begun));
  });
  afterAll(async () => {
    await console_?.close();
    await Lab.down(name);
  });

  let before: { settings: Awaited<ReturnType<typeof settings>>; events: ClusterEvent[] };

  test('hosts of the earlier release get a history and backups, and the update is offered', async () => {
    await lose('n3');
    await backUp();
    await expectVersions([earlier.version, earlier.version, earlier.version], true);
    before = { settings: await settings(), events: await eventsOf('n1') };
    expect(before.settings[0]).toMatchObject({
      policy: { revision: 1 },
      backups: { jobs: [{ name: 'Nightly' }] },
    });
    expect(before.events).not.toEqual([]);
  });

  test('one host is updated, and continues its backups', async () => {
    const running = await guests();
    // The program on n2 cannot be replaced while it is a mount point, so the update ends there.
    await lab.exec('n2', ['mount', '--bind', hostPaths.program, hostPaths.program]);
    expect(await update()).toMatchObject({ state: 'failed', error: { host: 'n2' } });
    await expectVersions([current, earlier.version, earlier.version], true);
    expect(await guests()).toEqual(running);
    await backUp();
  });

  test('an old host fails, and the updated one restarts its VMs', async () => {
    expect(await lose('n2')).toEqual(['n1']);
    await expectVersions([current, earlier.version, earlier.version], true);
  });

  test('the updated host fails, and old ones restart its VMs and continue their backups', async () => {
    expect(await lose('n1')).toEqual(['n2']);
    await backUp();
    await expectVersions([current, earlier.version, earlier.version], true);
  });

  test('the rest is updated, and what the release no longer has is removed', async () => {
    const running = await guests();
    const { state, error } = await update();
    expect({ state, error }).toEqual({ state: 'done' });
    await expectVersions([current, current, current], false);
    expect(await guests()).toEqual(running);
    const unit = await lab.exec('n1', ['systemctl', 'show', '--property=LoadState,ActiveState', retiredUnit]);
    expect(unit.trim().split('\n').sort()).toEqual(['ActiveState=inactive', 'LoadState=not-found']);
    expect(await lab.exec('n1', ['cat', hostPaths.manifest])).not.toContain(retiredPath);
  });

  test('nothing stored is lost, and the backup machine works with its old program', async () => {
    await expect.poll(settings).toMatchObject(before.settings);
    // Of an event that several hosts have noted, a host may keep another's entry by now.
    const events = await eventsOf('n1');
    expect(before.events.filter((old) => !events.some((event) => isSameEvent(event, old)))).toEqual([]);
    expect(failovers).toHaveLength(3);
    for (const id of failovers) {
      const { record } = await console_.call('history.get', { clusterId: cluster.clusterId, id });
      expect(record.times.ended).toBeDefined();
    }
    await backUp();
    for (const { folder } of cluster.repositories)
      await lab.exec('n1', [hostPaths.command, 'backup', 'verify', '--repository', folder]);
    const there = await lab.exec(backupMachine, ['sh', '-c', 'cat /root/.minime/vmcl*.cjs']);
    expect(there === (await readFile(programOf(earlier), 'utf8')), 'it has the old program').toBe(true);
  });

  test('the update is offered again once a file differs, within one version', async () => {
    await lab.exec('n3', ['tee', '--append', hostPaths.program], { stdin: '\n' });
    await console_.call('hosts.connect', { hostId: console_.hostIds.get('n3') ?? '' });
    await expectVersions([current, current, current], true);
    expect(await update()).toMatchObject({ state: 'done' });
    await expectVersions([current, current, current], false);
  });
}
