import { parseKey, partKey, shortId } from '../../../../../vault/names.ts';
import { encodeNeeds } from '../../../../../vault/needs.ts';
import { sha256 } from '../../repository/points/manifest.ts';
import { type Layer, type StoredObject, storedAt } from '../catalog/layers.ts';
import type { Vault } from '../catalog/vault.ts';
import {
  type ListedDisk,
  listedParts,
  listSchema,
  type SealedObject,
  type UsedList,
} from '../format/seal.ts';
import { encodeSigned } from '../format/signed.ts';
import type { InheritedPart } from './inherited.ts';
import type { Upload } from './partWriter.ts';
import type { SentDisk } from './sendDisk.ts';

/** What a seal of format 2 says of its objects, and what must be locked before it is written. */
export interface Lists {
  disks: ListedDisk[];
  uses: Record<string, number>;
  needs: SealedObject;
  /** The objects below its own ID. */
  own: StoredObject[];
  /** The layers of its base, as far as it needs them. */
  inherited: Layer[];
}

type Place = Pick<Upload, 'store' | 'draft' | 'lockUntil' | 'pace'> & Pick<Vault, 'keys'>;

/** Stores the lists of the new parts, and of those that a seal of format 1 names, and what tells a watcher of them all. */
export async function storeLists(place: Place, sent: readonly SentDisk[]): Promise<Lists> {
  const { id } = place.draft;
  const [own, needed]: [StoredObject[], StoredObject[]] = [[], []];
  const inherited: Layer[] = [];
  const disks: ListedDisk[] = [];
  const newLists = async (
    target: string,
    of: string,
    parts: readonly InheritedPart[],
  ): Promise<UsedList[]> => {
    const lists: UsedList[] = [];
    for (let first = 0; first < parts.length; first += listedParts) {
      const some = parts.slice(first, first + listedParts);
      const name = place.draft.newName(`${target}.list`);
      const list = listSchema.parse({ format: 2, of, parts: some.map(({ part }) => part) });
      const object = await putObject(place, name, await encodeSigned(partKey(id, name), list, place.keys));
      own.push(storedAt(id, object));
      lists.push({ ...object, of: id, ...stateOf(some) });
    }
    return lists;
  };
  for (const { disk, inherited: before, parts } of sent) {
    const lists: UsedList[] = [];
    for (const { layer, parts: old } of before?.layers ?? []) {
      const used = old.filter(({ isDropped }) => !isDropped);
      if (used[0] === undefined) continue;
      const load = async (): Promise<InheritedPart['part'][]> => old.map(({ part }) => part);
      inherited.push({ ...layer, load, isUsed: (index) => old[index]?.isDropped === false });
      for (const { part } of used) needed.push(part);
      if (layer.list === undefined) {
        lists.push(...(await newLists(disk.target, parseKey(used[0].part.key)?.id ?? '', used)));
        continue;
      }
      needed.push(layer.object);
      lists.push({ ...layer.list, ...stateOf(old) });
    }
    const added = parts.map((part) => ({ part: storedAt(id, part), isDropped: false, moved: 0 }));
    for (const { part } of added) own.push(part);
    disks.push({ target: disk.target, lists: [...lists, ...(await newLists(disk.target, id, added))] });
  }
  const all = [...needed, ...own];
  const uses: Lists['uses'] = {};
  for (const { key, bytes } of all) {
    const of = shortId(parseKey(key)?.id ?? '');
    uses[of] = (uses[of] ?? 0) + bytes;
  }
  const { name, content } = encodeNeeds(all);
  const needs = await putObject(place, name, content);
  return { disks, uses, needs, own: [...own, storedAt(id, needs)], inherited };
}

async function putObject(
  { store, draft, lockUntil, pace }: Place,
  name: string,
  content: Buffer,
): Promise<SealedObject> {
  const { version } = await store.put(partKey(draft.id, name), [content], { lockUntil, pace });
  return { name, version, bytes: content.length, sha256: sha256(content) };
}

function stateOf(parts: readonly InheritedPart[]): Pick<UsedList, 'dropped' | 'moved'> {
  const bits = Buffer.alloc(Math.ceil(parts.length / 8));
  const moved: Record<string, number> = {};
  parts.forEach((each, index) => {
    if (each.isDropped) bits[index >> 3] = (bits[index >> 3] ?? 0) | (1 << (index & 7));
    else if (each.moved > 0) moved[index] = each.moved;
  });
  return {
    dropped: parts.some(({ isDropped }) => isDropped) ? bits.toString('base64') : undefined,
    moved: Object.keys(moved).length > 0 ? moved : undefined,
  };
}
