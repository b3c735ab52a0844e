import { createHmac, randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { openDataFiles } from '../../electron/console/dataFiles.ts';
import { existingCluster } from '../../electron/console/deploy/facts/existingCluster.ts';
import { probeOf } from '../../electron/console/deploy/facts/probe.ts';
import { refuseDowngrade } from '../../electron/console/deploy/plan/plan.ts';
import { ScriptedHost } from '../../electron/console/deploy/testing/scriptedHost.ts';
import { openPassphraseSecrets } from '../../electron/console/secrets/passphraseSecrets.ts';
import { noBackups } from '../../src/contract/backups/backup.ts';
import { failoverRecordSchema } from '../../src/contract/cluster/failover.ts';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { manifestSchema } from '../../src/contract/host-api/manifest.ts';
import { readHostConfig } from '../../src/host/adapters/linux/hostConfig.ts';
import { foreignOwner } from '../../src/host/adapters/linux/quorum-disk/owner.ts';
import { newerFileProblems } from '../../src/host/api/sections/system.ts';
import { BackupMemory } from '../../src/host/backup/schedule/memory.ts';
import { setBackupSettings } from '../../src/host/backup/schedule/settings.ts';
import { readMarker } from '../../src/host/backup/targets/repository/folder/place.ts';
import { manifestFormat, readManifest } from '../../src/host/backup/targets/repository/points/manifest.ts';
import { pointsOf } from '../../src/host/backup/targets/repository/points/points.ts';
import { disposable } from '../../src/host/backup/targets/repository/prune.ts';
import type { Repository } from '../../src/host/backup/targets/repository/repository.ts';
import { noteEvent } from '../../src/host/cluster/history/note.ts';
import { getRecord, storeRecord } from '../../src/host/cluster/history/store.ts';
import { seal as encrypt } from '../../src/host/cluster/notify/seal.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { acknowledgedProblems } from '../../src/host/cluster/policy/acknowledged.ts';
import { noteFenceTest } from '../../src/host/cluster/policy/notes.ts';
import { readPolicyInForce, setPolicy } from '../../src/host/cluster/policy/policy.ts';
import { policyForFailover } from '../../src/host/cluster/policy/policyInForce.ts';
import { writeDiskNote } from '../../src/host/cluster/quorum-disk/diskNote.ts';
import { canonical } from '../../src/host/cluster/quorum-disk/format.ts';
import { writeGuest } from '../../src/host/cluster/quorum-disk/guests.ts';
import { changeMoved, readMoved } from '../../src/host/cluster/quorum-disk/movedVms.ts';
import { type SealedKind, seal } from '../../src/host/cluster/quorum-disk/signed.ts';
import { keepResult } from '../../src/host/cluster/run-files/selfTest.ts';
import { keepTrials } from '../../src/host/cluster/run-files/trials.ts';
import { rememberAutostart } from '../../src/host/copies/rememberedAutostart.ts';
import type { Host } from '../../src/host/host.ts';
import { changeOwnMoved } from '../../src/host/protection/sync/lateMoves.ts';
import { sync } from '../../src/host/protection/sync/sync.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';
import { Release } from './release.ts';

/** This release meets files of a later one: those of the first release, with a higher format or with more fields. */
const isNewer = /newer Minime/;
const [first] = Release.all();
let files: Release;
let fake: FakeHost;
let host: Host;
const state = 'host/var/lib/minime';
beforeEach(() => {
  if (first === undefined) throw new Error('there is a release');
  files = first.copy();
  fake = new FakeHost(files.folder);
  mkdirSync(files.path('disk'));
  const paths = { ...fake.host.paths, state: files.path(state), history: files.path(state, 'history') };
  host = { ...fake.host, paths };
});
afterEach(() => files.discard());

/** Returns the new text. */
function put(path: string, json: object): string {
  writeFileSync(files.path(path), JSON.stringify(json));
  return files.text(path);
}
const add = (path: string, fields: object): string => put(path, { ...files.json(path), ...fields });

describe('the console', () => {
  const open = () => openDataFiles(files.path('console'), { now: () => 0 });

  test.each([
    ['hosts.json', { format: 2 }],
    ['settings.json', { format: 2 }],
    ['operations.json', { format: 2 }],
    [
      'operations.json',
      {
        operations: first
          ?.json<{ operations: object[] }>('console/operations.json')
          .operations.map((one) => ({ ...one, kind: 'later' })),
      },
    ],
  ])('leaves a newer %s alone, and says so (%#)', async (name, fields) => {
    const text = add(`console/${name}`, fields);
    const { inventory, settings, operations, notices, release } = await open();
    const writes = await Promise.allSettled([
      inventory.add({ address: 'n9.invalid' }),
      settings.set({ theme: 'light' }),
      operations.file.write({ format: 1, operations: [] }),
    ]);
    await release();
    expect(notices).toMatchObject([{ id: 'file-newer', subject: files.path('console', name) }]);
    expect(writes.filter(({ status }) => status === 'rejected')).toHaveLength(1);
    expect(files.text(`console/${name}`)).toBe(text);
  });

  test('leaves newer secrets alone', async () => {
    const text = add('console/secrets.json', { format: 2 });
    const opened = await openPassphraseSecrets(files.path('console/secrets.json'), async () => 'x', 0);
    await opened.storage.set('a', 'b');
    expect([opened.notice?.id, opened.storage.kind]).toEqual(['file-newer', 'memory']);
    expect(files.text('console/secrets.json')).toBe(text);
  });

  test('keeps unknown fields of hosts', async () => {
    const stored = files.json<{ hosts: { id: string }[] }>('console/hosts.json').hosts;
    const hosts = stored.map((one) => ({ ...one, later: one.id }));
    add('console/hosts.json', { hosts, later: 1 });
    const { inventory, release } = await open();
    await inventory.remove(hosts[0]?.id ?? '');
    await inventory.remember(hosts[1]?.id ?? '', { nodeName: 'x' });
    await release();
    const changed = { ...hosts[1], lastKnown: { nodeName: 'x' } };
    expect(files.json('console/hosts.json')).toEqual({ format: 1, later: 1, hosts: [changed, hosts[2]] });
  });

  test.each(['host.json', 'manifest.json', 'deployment.json'])(
    'plans nothing for a host with a newer %s',
    async (name) => {
      const remote = new ScriptedHost('n1');
      await remote.writeFile(`/etc/minime/${name}`, '{"format":2}', { mode: '0600' });
      await expect(existingCluster(probeOf(remote))).rejects.toThrow(isNewer);
    },
  );
});

test('the console replaces the same or an older host program, but no newer one', () => {
  const manifest = {
    ...manifestSchema.parse(files.json('host/etc/minime/manifest.json')),
    vmclVersion: '0.10.0',
  };
  for (const version of ['0.10.0', '1.0.0']) refuseDowngrade('n1', { manifest }, version);
  expect(() => refuseDowngrade('n1', { manifest }, '0.9.0')).toThrow('newer than this console');
});

describe('a host', () => {
  const record = () => failoverRecordSchema.parse(files.json(recordPath()));
  const recordPath = () =>
    `${state}/history/${first?.names(`${state}/history`).find((name) => name !== 'events.json')}`;
  const note = () => noteEvent(host, { kind: 'drill', severity: 'info', text: 'A drill.' });

  test.each<[string, () => Promise<unknown>]>([
    ['history/events.json', note],
    ['trials.json', () => keepTrials(host, [])],
    [
      'self-test.json',
      () =>
        keepResult(host, {
          format: 1,
          fingerprint: '',
          failed: [],
          report: { at: 1, system: {}, steps: [], denials: [] },
        }),
    ],
    ['backups.json', async () => (await BackupMemory.read(host)).setTold([])],
    ['policy.json', () => policyForFailover(host)],
    ['late-moves.json', () => changeOwnMoved(host, () => [])],
  ])('leaves a newer %s alone, and says so', async (name, write) => {
    fake.disks.length = 0;
    const text = put(`${state}/${name}`, { format: 2 });
    await Promise.allSettled([write()]);
    expect(files.text(`${state}/${name}`)).toBe(text);
    expect(await newerFileProblems(host, 'n1')).toMatchObject([{ cause: expect.stringContaining(name) }]);
  });

  test('calls its configuration and its autostart newer', async () => {
    add('host/etc/minime/host.json', { format: 2 });
    add(`${state}/autostart.json`, { format: 2 });
    await expect(readHostConfig(files.path('host/etc/minime/host.json'))).rejects.toThrow(isNewer);
    await expect(rememberAutostart(host, randomUUID(), 'x')).rejects.toThrow(isNewer);
  });

  test('neither replaces a newer record, nor deletes it to make room', async () => {
    const known = record();
    const text = add(recordPath(), { format: 2 });
    for (let count = 0; count < 200; count++) {
      const id = randomUUID();
      put(`${state}/history/${id}.json`, { ...known, id });
    }
    await storeRecord(host, known);
    await storeRecord(host, { ...known, id: randomUUID() });
    expect(files.text(recordPath())).toBe(text);
    await expect(getRecord(host.paths, known.id)).rejects.toThrow(isNewer);
    expect(await newerFileProblems(host, 'n1')).toMatchObject([{ id: 'files-newer' }]);
  });

  test('keeps unknown fields, kinds and events in its history', async () => {
    const path = `${state}/history/events.json`;
    const [one] = files.json<{ events: object[] }>(path).events;
    const events = [{ ...one, kind: 'later', later: 1 }, { quite: 'different' }];
    add(path, { events, later: 1 });
    await note();
    expect(files.json(path)).toMatchObject({ later: 1, events: [events[0], { kind: 'drill' }, events[1]] });
    add(recordPath(), { later: 1 });
    await storeRecord(host, { ...record(), stamp: 2 ** 50 });
    expect(files.json(recordPath())).toMatchObject({ later: 1, stamp: 2 ** 50 });
  });
});

describe('a quorum disk', () => {
  const disk = async () => ({
    folder: files.path('disk'),
    home: 'n1',
    clusterId: 'c1',
    key: await host.clusterKey(),
  });
  async function putSigned(name: string, kind: SealedKind, value: object): Promise<string> {
    const { key, home, clusterId } = await disk();
    return put(`disk/${name}`, JSON.parse(seal(kind, { clusterId, home, value }, key)) as object);
  }
  async function addToDefinition(uuid: string, fields: object): Promise<string> {
    const path = `disk/definitions/${uuid}.json`;
    const { hmac: _, ...body } = { ...files.json<{ hmac: string }>(path), ...fields };
    const hmac = createHmac('sha256', await host.clusterKey())
      .update(canonical(body))
      .digest('hex');
    return put(path, { ...body, hmac });
  }
  const vm = { uuid: randomUUID(), name: 'web', to: 'n2', at: 1, state: 'away' } as const;

  test('with a newer owner is refused', () => {
    expect(foreignOwner('{"format":2}', { format: 1, clusterId: 'c1', home: 'n1' }, true)).toMatch(isNewer);
  });

  test('keeps newer lists of VMs, and does not call them tampered', async () => {
    const texts = [
      await putSigned('moved.json', 'moved', { format: 2 }),
      await putSigned('guests.json', 'guests', { format: 2 }),
    ];
    expect(await readMoved(await disk())).toMatchObject({ state: 'unreadable', isNewer: true });
    await expect(changeMoved(await disk(), () => [vm])).rejects.toThrow(isNewer);
    await expect(writeGuest(await disk(), { uuid: vm.uuid, home: 'n2', at: 1 })).rejects.toThrow(isNewer);
    expect([files.text('disk/moved.json'), files.text('disk/guests.json')]).toEqual(texts);
  });

  test('keeps unknown fields, under a valid signature', async () => {
    await putSigned('moved.json', 'moved', { format: 1, later: 1, vms: [{ ...vm, later: 2 }] });
    await changeMoved(await disk(), () => [{ ...vm, to: 'n3' }]);
    expect(await readMoved(await disk())).toEqual({ state: 'good', value: [{ ...vm, to: 'n3' }] });
    expect(files.json('disk/moved.json')).toMatchObject({
      body: { value: { later: 1, vms: [{ later: 2 }] } },
    });
  });

  test('is synced around a newer definition and run record', async () => {
    const [newer, extended] = [randomUUID(), randomUUID()];
    for (const uuid of [newer, extended]) fake.define(uuid, uuid);
    await sync(host);
    const texts = [
      await addToDefinition(newer, { format: 2 }),
      await putSigned('running.json', 'run-record', { format: 2 }),
    ];
    await addToDefinition(extended, { later: 1 });
    for (const uuid of [newer, extended]) fake.define(uuid, uuid, '<domain>changed</domain>');
    const report = await sync(host);
    expect(report.written).toBe(1);
    expect(report.problems).toContainEqual(expect.objectContaining({ id: 'sync-newer', subject: newer }));
    expect([files.text(`disk/definitions/${newer}.json`), files.text('disk/running.json')]).toEqual(texts);
    expect(files.json(`disk/definitions/${extended}.json`)).toMatchObject({
      later: 1,
      xml: expect.stringContaining('changed'),
    });
    expect(await sync(host)).toMatchObject({ written: 0, unchanged: 1 });
  });
});

describe('the CIB', () => {
  const edit = { revision: 1, by: 'admin' };
  const envelope = (policy: object) =>
    JSON.stringify({ editedAt: 1, editedBy: 'x', policy: { ...initialPolicy, ...policy } });

  test.each<[string, string, () => Promise<unknown>]>([
    ['policy-1', envelope({ format: 2 }), () => setPolicy(host, { ...initialPolicy, revision: 1 }, 'admin')],
    ['backups-1', '{"format":2}', () => setBackupSettings(host, noBackups, edit)],
    ['notifications-1', '{"format":2}', () => setNotifications(host, { email: null, webhook: null }, edit)],
    ['fence-tested', '{"format":2}', () => noteFenceTest(host, 'n2', 'sbd-disk')],
    [
      'disk-n1.1',
      '{"format":2}',
      () => writeDiskNote(host.engine, 'n1', { stamp: 2, definitions: [], running: '' }),
    ],
  ])('keeps a newer %s', async (name, plain, write) => {
    const text = name.startsWith('notifications') ? encrypt(plain, await host.clusterKey()) : plain;
    fake.documents.set(name, text);
    await expect(write()).rejects.toThrow(isNewer);
    expect([...fake.documents]).toEqual([[name, text]]);
  });

  test('has a newer policy and newer acknowledgements reported', async () => {
    fake.documents.set('policy-1', envelope({ format: 2 })).set('acknowledged-1', '{"format":2}');
    expect((await readPolicyInForce(host)).problems[0]?.cause).toMatch(isNewer);
    expect((await acknowledgedProblems(host))[0]?.title).toMatch(isNewer);
  });

  test('keeps unknown fields in the next revision of the policy', async () => {
    fake.documents.set('policy-1', envelope({ failover: { ...initialPolicy.failover, later: 1 } }));
    await setPolicy(host, { ...initialPolicy, revision: 1 }, 'admin');
    expect(JSON.parse(fake.documents.get('policy-2') ?? '')).toMatchObject({
      policy: { revision: 2, failover: { later: 1 } },
    });
  });
});

test('a repository and a restore point are called newer, as errors of the storage', async () => {
  const error = expect.objectContaining({ kind: 'storage', message: expect.stringMatching(isNewer) });
  add('backup/repository/repository.json', { format: 2 });
  await expect(readMarker(files.path('backup/repository'))).rejects.toEqual(error);
  const newer = Buffer.from(JSON.stringify({ format: manifestFormat + 1 }));
  expect(() => readManifest(newer, '', undefined, { uuid: 'u', name: 'n' })).toThrow(error);
});

test('the retention keeps all points on which a newer one may build', async () => {
  const [uuid = ''] = files.names('backup/repository');
  const names = files.names(`backup/repository/${uuid}`);
  const manifestOf = (name = '') => `backup/repository/${uuid}/${name}/manifest.json`;
  // Whole images that no admin keeps, so that nothing else protects them.
  for (const name of names) add(manifestOf(name), { disks: [] });
  const read: Repository['read'] = ({ name }, file) =>
    readFile(files.path(file === 'manifest.json' ? manifestOf(name) : 'missing'));
  const repository = { folder: '/', read, pointNames: async () => names, uses: async () => [] };
  const points = () => pointsOf(repository as unknown as Repository, uuid, undefined);
  const expired = async () =>
    await disposable(await points(), { last: 1, days: 0, weeks: 0, months: 0, years: 0 }, 0);
  expect(await expired()).toHaveLength(2);
  add(manifestOf(names.at(-1)), { format: manifestFormat + 1 });
  expect((await points()).bad).toMatchObject([{ problem: expect.stringMatching(isNewer) }]);
  expect(await expired()).toEqual([]);
});
