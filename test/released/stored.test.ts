import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openDataFiles } from '../../electron/console/dataFiles.ts';
import { deploymentRecordSchema } from '../../electron/console/deploy/record.ts';
import { openPassphraseSecrets } from '../../electron/console/secrets/passphraseSecrets.ts';
import { hostConfigSchema, manifestSchema } from '../../src/contract/host-api/manifest.ts';
import { documentsIn } from '../../src/host/adapters/linux/pacemaker/documents.ts';
import { holderSchema } from '../../src/host/adapters/linux/quorum-disk/holder.ts';
import { foreignOwner } from '../../src/host/adapters/linux/quorum-disk/owner.ts';
import { getRecord } from '../../src/host/cluster/history/store.ts';
import { readChannels } from '../../src/host/cluster/notify/settings.ts';
import { judgeDefinitions, judgeRecord, readDiskNote } from '../../src/host/cluster/quorum-disk/diskNote.ts';
import { FileHomeDisk } from '../../src/host/cluster/quorum-disk/fileHomeDisk.ts';
import { decodeDefinition } from '../../src/host/cluster/quorum-disk/format.ts';
import type { Host } from '../../src/host/host.ts';
import { child, parseXml, type XmlElement } from '../../src/util/xml.ts';
import { lost } from './lost.ts';
import { Release } from './release.ts';

interface StoredDefinition {
  format: number;
  hmac: string;
  xml: string;
  nvram: string | null;
  tpm: { path: string; data: string }[];
  snapshots: { kind: string; data: string }[];
  devices?: unknown;
}

const unpacked = (data: string): Buffer => gunzipSync(Buffer.from(data, 'base64'));

/** A host that can only read the stored CIB and the cluster key. */
function readingHost(release: Release): Host {
  const all = [
    ...documentsIn(child(parseXml(release.text('cib/cib.xml'), 'cib'), 'configuration') as XmlElement),
  ];
  const documents = async (prefix: string) => new Map(all.filter(([name]) => name.startsWith(prefix)));
  return { engine: { documents }, clusterKey: async () => release.key } as unknown as Host;
}

describe.each(Release.all())('what $version stored', (release) => {
  const { facts, key } = release;
  let copy: Release;
  beforeAll(() => {
    copy = release.copy();
  });
  afterAll(() => copy.discard());

  test('hosts, settings and operations of the console', async () => {
    // Not the whole core, which would connect to the hosts.
    const files = await openDataFiles(copy.path('console'), { now: () => facts.at });
    await files.release();
    expect(files.notices).toEqual([]);
    const stored = ['hosts', 'settings', 'operations'].map(
      (name) => release.json(`console/${name}.json`)[name],
    );
    const opened = [files.inventory.list(), files.settings.get(), files.operations.initial.operations];
    expect(lost(opened, stored)).toEqual([]);
  });

  test('secrets of the console', async () => {
    const path = copy.path('console/secrets.json');
    const { storage } = await openPassphraseSecrets(path, async () => facts.passphrase, facts.at);
    for (const [name, secret] of Object.entries(facts.secrets)) expect(await storage.get(name)).toBe(secret);
  });

  test.each([
    ['host.json', hostConfigSchema],
    ['manifest.json', manifestSchema],
    ['deployment.json', deploymentRecordSchema],
  ])('/etc/minime/%s', (name, schema) => {
    const stored = release.json(`host/etc/minime/${name}`);
    expect(lost(schema.parse(stored), stored)).toEqual([]);
  });

  const history = 'host/var/lib/minime/history';
  test.each(release.names(history).filter((name) => name !== 'events.json'))('history/%s', async (name) => {
    const record = await getRecord({ history: copy.path(history) }, name.replace('.json', ''));
    expect(lost(record, release.json(`${history}/${name}`))).toEqual([]);
  });

  test('the sealed address of the webhook', async () => {
    expect((await readChannels(readingHost(release))).webhook?.url).toBe(facts.webhookUrl);
  });

  describe.each(facts.quorumDisks)('the quorum disk of %s', (home) => {
    const folder = `quorum-disks/${home}`;
    const { clusterId } = release.json<{ clusterId: string }>('host/etc/minime/host.json');
    const disk = () => new FileHomeDisk({ folder: copy.path(folder), home, clusterId, key });
    const signed = <T>(name: string): T | undefined =>
      release.has(`${folder}/${name}`)
        ? release.json<{ body: { value: T } }>(`${folder}/${name}`).body.value
        : undefined;

    test('owner and holder', () => {
      const owner = release.text(`${folder}/owner.json`);
      expect(foreignOwner(owner, { format: 1, clusterId, home }, true)).toBeUndefined();
      const holder = release.json(`${folder}/holder`);
      expect(lost(holderSchema.parse(holder), holder)).toEqual([]);
    });

    test('the VMs that should run, that moved away, and that are guests', async () => {
      expect(lost(await disk().runRecord(), { state: 'good', value: signed('running.json') })).toEqual([]);
      expect(lost(await disk().moved(), signed<{ vms: unknown[] }>('moved.json')?.vms ?? [])).toEqual([]);
      const guests = signed<{ vms: { uuid: string; home: string }[] }>('guests.json')?.vms ?? [];
      expect(await disk().guests()).toEqual(new Map(guests.map((vm) => [vm.uuid, vm.home])));
    });

    test('the journal', async () => {
      const path = `${folder}/failover/journal.jsonl`;
      const stored = release.has(path) ? release.lines(path) : [];
      const { lines, rejected } = await disk().journal();
      expect(rejected).toEqual([]);
      const bodies = stored.map((line) => (JSON.parse(line) as { body: unknown }).body);
      expect(lost(lines, bodies)).toEqual([]);
    });

    test('definitions, also removed ones', () => {
      const paths = ['definitions', 'removed'].flatMap((kind) =>
        release.names(`${folder}/${kind}`).map((name) => `${folder}/${kind}/${name}`),
      );
      for (const path of paths) {
        const stored = release.json<StoredDefinition>(path);
        const { format: _format, hmac: _hmac, xml, nvram, tpm, snapshots, devices, ...rest } = stored;
        const content = {
          xml,
          tpm: tpm.map(({ path, data }) => ({ path, bytes: unpacked(data) })),
          ...(nvram === null ? {} : { nvram: unpacked(nvram) }),
          ...(devices === undefined ? {} : { devices }),
          ...(snapshots.length === 0
            ? {}
            : { snapshots: snapshots.map(({ kind, data }) => ({ kind, xml: unpacked(data).toString() })) }),
        };
        const verdict = decodeDefinition(readFileSync(release.path(path)), key);
        expect(lost(verdict, { state: 'good', definition: { ...rest, content } })).toEqual([]);
      }
    });

    test('agrees with its note in the CIB', async () => {
      const note = await readDiskNote(readingHost(release).engine, home);
      expect(note).toBeDefined();
      expect(judgeRecord(await disk().runRecord(), note).state).toBe('good');
      const states = judgeDefinitions(await disk().definitions(), note).map(({ state }) => state);
      expect(states).toEqual(release.names(`${folder}/definitions`).map(() => 'good'));
    });
  });
});
