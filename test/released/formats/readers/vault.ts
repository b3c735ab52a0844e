import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { usbDisksOf } from '../../../../src/contract/backups/vault.ts';
import { signingKeys } from '../../../../src/host/backup/targets/repository/key.ts';
import { pointsOf } from '../../../../src/host/backup/targets/repository/points/points.ts';
import { readCatalog } from '../../../../src/host/backup/targets/vault/catalog/catalog.ts';
import { takeInventory } from '../../../../src/host/backup/targets/vault/catalog/inventory.ts';
import { cachedCatalog } from '../../../../src/host/backup/targets/vault/catalog/knownSeals.ts';
import { type Vault } from '../../../../src/host/backup/targets/vault/catalog/vault.ts';
import { decodeSeal } from '../../../../src/host/backup/targets/vault/format/seal.ts';
import { decodeSigned } from '../../../../src/host/backup/targets/vault/format/signed.ts';
import { readOwnNote } from '../../../../src/host/backup/targets/vault/read/notes.ts';
import { vaultRepository } from '../../../../src/host/backup/targets/vault/read/vaultRepository.ts';
import { findDrafts } from '../../../../src/host/backup/targets/vault/send/draft.ts';
import {
  notesOf,
  readVaultSettings,
  vaultNames,
} from '../../../../src/host/backup/targets/vault/settings.ts';
import { FolderStore } from '../../../../src/host/backup/targets/vault/stores/folderStore.ts';
import { MemoryStore } from '../../../../src/host/backup/targets/vault/testing/memoryStore.ts';
import { restored } from '../../../../src/host/backup/targets/vault/testing/sampleVault.ts';
import { keysForHosts } from '../../../../src/vault/keys.ts';
import { markKey } from '../../../../src/vault/names.ts';
import { decodeNeeds } from '../../../../src/vault/needs.ts';
import { type ObjectStore } from '../../../../src/vault/objectStore.ts';
import { readme } from '../../../../src/vault/readme.ts';
import { secondReadme } from '../../../../src/vault/secondReadme.ts';
import { type Json, linesOf, type NoReader, type Reader, type Sample } from '../sample.ts';

function storeOf({ moment, folder, host }: Sample): ObjectStore {
  const versions = moment.vault?.versions;
  if (versions === undefined) return new FolderStore(join(folder, 'vault'), host.clock);
  const objects = versions
    .map((each) => ({ ...each, content: Buffer.from(each.content, 'base64') }))
    .reverse();
  return Object.assign(new MemoryStore(), { time: moment.at, objects });
}

/** Opens the vault of the moment with the settings that its host has stored. */
async function vaultOf(sample: Sample, name = sample.moment.vault?.name ?? ''): Promise<Vault> {
  const settings = await readVaultSettings(sample.host, name);
  if (settings === undefined) throw new Error(`The settings of the vault "${name}" cannot be read.`);
  const { address } = settings.store;
  const notes = notesOf(sample.host, settings.keys, usbDisksOf(address)[0] ?? address);
  return { ...settings, place: `vault://${name}`, store: storeOf(sample), notes };
}

/** Finds the vault whose notes the host looks for in the folder of the sample. */
async function notedVault(sample: Sample): Promise<Vault> {
  const vaults = await Promise.all((await vaultNames(sample.host)).map((name) => vaultOf(sample, name)));
  const vault = vaults.find(({ notes }) => sample.file.startsWith(notes));
  if (vault === undefined) throw new Error('The host no longer looks for notes in this folder.');
  return vault;
}

const keyOf = ({ names }: Sample): string => names.slice(1).join('/');
const idOf = ({ names }: Sample): string => names.slice(2, 4).join('/');
const storedIn = (sample: Sample, { keys }: Vault): Promise<Json> =>
  decodeSigned(keyOf(sample), sample.bytes, keys, z.unknown());

export const vaultReaders = {
  vaultMarker: async (sample) => [await storeOf(sample).now(), sample.moment.at],
  vaultReadme: async ({ text }) => [readme, text],
  vaultSecondReadme: async ({ text }) => [secondReadme, text],
  vaultNeeds: async (sample) => [decodeNeeds(sample.bytes), JSON.parse(gunzipSync(sample.bytes).toString())],
  vaultMark: async (sample) => {
    const [vault, uuid] = [await vaultOf(sample), sample.names[3] ?? ''];
    const { lost } = await takeInventory(vault, uuid, (await readCatalog(vault, uuid)).seals);
    return [[...lost].map((key) => markKey(uuid, key)).includes(keyOf(sample)), true];
  },
  vaultPart: { readBy: 'the reader of the seals, which restores their disks' },
  vaultSeal: async (sample) => {
    const { sums, vault: { sheetKey = '' } = {} } = sample.moment;
    const known = await vaultOf(sample);
    const stored = await storedIn(sample, known);
    // In format 2, the other fields of a disk are for the script of the first README.
    if (stored.format === 2)
      stored.disks = stored.disks.map(({ target, lists }: Json) => ({ target, lists }));
    // This is a new host, which has only the sheet.
    const keys = await keysForHosts(sheetKey, known.keys.period + 1);
    const vault = { ...known, keys, notes: join(sample.folder, 'no-notes') };
    const signing = await signingKeys(sample.host);
    const { vm, name, disks } = stored.manifest;
    const { good } = await pointsOf(vaultRepository(vault, signing), vm.uuid, signing);
    const point = good.find(({ manifest }) => manifest.name === name);
    const wanted = disks.map(({ target }: Json) => [target, sums?.[`${vm.uuid}/${name}/${target}`]]);
    return [
      { seal: await decodeSeal(keyOf(sample), sample.bytes, keys), disks: point && (await restored(point)) },
      { seal: stored, disks: Object.fromEntries(wanted) },
    ];
  },
  vaultDraft: async (sample) => {
    const vault = await vaultOf(sample);
    const { content, base, steps } = await storedIn(sample, vault);
    const draft = (await findDrafts(vault, sample.names[2] ?? '')).find(({ id }) => id === idOf(sample));
    const own = draft?.steps.filter(({ part }) => steps.some((step: Json) => step.part.name === part.name));
    return [
      { ...draft?.of, steps: own },
      { content, base, steps },
    ];
  },
  vaultDamage: async (sample) => {
    const [vault, uuid] = [await vaultOf(sample), sample.names[2] ?? ''];
    const { seals } = await readCatalog(vault, uuid);
    const { intact } = await takeInventory(vault, uuid, seals);
    const marked = [...seals.values()].filter(({ id }) => id === idOf(sample));
    return [marked.map((seal) => intact.includes(seal)), [false]];
  },
  vaultLock: async (sample) => [
    await storeOf(sample).lockedUntil({
      key: keyOf(sample).replace(/\.([^/]+)\.until$/, '$1'),
      version: 'null',
    }),
    Math.max(...linesOf(sample.text).map(Number)),
  ],
  // A host that understands this file misses each of its points in an empty store.
  knownSeals: async (sample) => {
    const store = Object.assign(new MemoryStore(), { time: sample.moment.at });
    const { gone } = await cachedCatalog({ ...(await notedVault(sample)), store }, sample.stem);
    const rewritten = JSON.parse(readFileSync(sample.file, 'utf8'));
    // Format 1 has all parts too, which are only a copy of what the seals in the vault say.
    const known = (sample.json.seals ?? sample.json).map(
      ({ disks: _disks, files: _files, ...seal }: Json) => seal,
    );
    return [gone === known.length ? rewritten.seals : `${gone} are missed`, known];
  },
  vaultNote: async (sample) => {
    const [fingerprint, note = ''] = sample.names.slice(-2);
    return [
      (await readOwnNote(await notedVault(sample), { fingerprint } as never, note)).toString(),
      sample.text,
    ];
  },
} satisfies Record<string, Reader | NoReader>;
