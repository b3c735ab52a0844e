import { readFileSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { deploymentRecordSchema } from '../../../electron/console/deploy/record.ts';
import { hostConfigSchema } from '../../../src/contract/host-api/manifest.ts';
import { plainImages } from '../../../src/embedded/backup/plainImages.ts';
import { withLogApplied } from '../../../src/host/backup/targets/replica/openReplica.ts';
import { localStore } from '../../../src/host/backup/targets/replica/store.ts';
import { storedPledge } from '../../../src/host/cluster/survey/pledges.ts';
import { openDefinition } from '../../../src/host/replicas/definition.ts';
import { heldReplicas, oldDisks, replicaSources } from '../../../src/host/replicas/records.ts';
import { replicaSettings } from '../../../src/host/replicas/settings.ts';
import { openMirrorList, storedDiskFile } from '../../../src/host/store/mirrors/mirrorFiles.ts';
import { unsentRecord } from '../../../src/host/store/mirrors/unsentRecords.ts';
import { knownCopies } from '../../../src/host/store/register/entryFiles.ts';
import { lost } from '../lost.ts';

const uuid = '4fb27e29-7ff6-4aa8-bc12-246f62c7f8f3';
let folder, host, clusterId;

const text = (path) => readFileSync(join(folder, path), 'utf8');
const lostOf = (now, path) => lost(now, JSON.parse(text(path)));

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-replicas-'));
  await cp(join(import.meta.dirname, 'format-1'), folder, { recursive: true });
  const config = hostConfigSchema.parse(JSON.parse(text('host.json')));
  clusterId = config.clusterId;
  host = {
    paths: { state: join(folder, 'state'), run: join(folder, 'run') },
    config: async () => config,
    clusterKey: async () => Buffer.from(text('cluster.key').trim(), 'hex'),
    machine: { space: async () => ({ free: 2 ** 40 }), mounts: async () => [] },
  };
});
afterAll(() => rm(folder, { recursive: true }));

test('the settings and records of replicas open whole', async () => {
  expect(
    [
      lostOf(await host.config(), 'host.json'),
      lostOf(deploymentRecordSchema.parse(JSON.parse(text('deployment.json'))), 'deployment.json'),
      lostOf(await replicaSettings(host), 'state/replicas/settings.json'),
      lostOf(await heldReplicas.read(host, uuid), `state/replicas/${uuid}.held.json`),
      lostOf(await replicaSources.read(host, uuid), `state/replicas/${uuid}.source.json`),
      lostOf(await oldDisks.read(host, uuid), `state/replicas/${uuid}.old.json`),
      lostOf(await storedPledge(host, 'n2'), `state/pledges/${clusterId}/n2.json`),
    ].flat(),
  ).toEqual([]);
  const { definition, taken } = await heldReplicas.read(host, uuid);
  expect((await openDefinition(host, uuid, definition)).name).toBe('recorder');
  expect((await knownCopies(host)).get(uuid).current).toMatchObject({
    id: taken.mark,
    lostS: 27,
  });
});

test.each(['n1', 'n2'])('the copy of the quorum disk of %s has all its files', async (home) => {
  const { content } = await openMirrorList(
    host,
    home,
    text(`state/disk-copies/${clusterId}/${home}/list.json`),
  );
  const files = await Promise.all(
    Object.values(content.files).map((name) => storedDiskFile(host, home, name)),
  );
  expect(files.length).toBeGreaterThan(3);
  expect(files).not.toContain(undefined);
});

test('a log that was cut off before an update is applied after it', async () => {
  const stored = await heldReplicas.read(host, uuid);
  const log = readFileSync(join(folder, 'pass.log'));
  const ones = () => Buffer.alloc(2 * 65_536, 1);
  const disks = ['vda', 'vdb'].map((target) => ({ target, path: `/vms/${target}`, size: ones().length }));
  const held = { ...stored, disks, log: { bytes: log.length, mustApply: true } };
  const file = (end) => `${folder}/vms/.minime-replicas/${uuid}-${held.id}${end}`;
  await mkdir(`${folder}/vms/.minime-replicas`, { recursive: true });
  for (const { target } of disks) await writeFile(file(`-${target}`), ones());
  await writeFile(file('.log'), log);
  await withLogApplied(localStore({ host, images: plainImages((path) => folder + path) }), held);
  expect(readFileSync(file('-vda')).equals(ones().fill(7, 17 * 4096, 18 * 4096))).toBe(true);
  expect(readFileSync(file('-vdb')).equals(ones().fill(0, 0, 65_536))).toBe(true);
});

test('a run record in the CIB counts for an earlier content of its mount', async () => {
  const document = '{"homes":{"n1":{"ballot":{"epoch":7,"writer":"a"},"number":5,"signed":"record"}}}';
  const engine = { documents: async () => new Map([['unsent-run-records-1', document]]) };
  expect(await unsentRecord({ engine }, 'n1', { ballot: { writer: 'a' }, number: 4 })).toBe('record');
});
