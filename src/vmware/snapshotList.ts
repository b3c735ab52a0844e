import { wholeNumber } from './text.ts';
import { parseVmx } from './vmx.ts';

export interface ListedSnapshot {
  id: string;
  name: string;
  /** The link that it has frozen, as it is written, by the slot of the disk. */
  files: ReadonlyMap<string, string>;
}

const upTo = (count: string | undefined, most: number): number[] =>
  Array.from({ length: Math.min(wholeNumber(count) ?? 0, most) }, (_, index) => index);

/** The snapshots in a `.vmsd`, the oldest first. It is empty until the first one is taken. */
export function parseSnapshotList(bytes: Uint8Array): ListedSnapshot[] {
  if (bytes.every((byte) => byte <= 0x20)) return [];
  const list = parseVmx(bytes);
  return upTo(list.get('snapshot.numSnapshots'), 500)
    .map((index) => {
      const of = (key: string): string => list.get(`snapshot${index}.${key}`) ?? '';
      const files = upTo(of('numDisks'), 300).map(
        (disk) => [of(`disk${disk}.node`).toLowerCase(), of(`disk${disk}.fileName`)] as const,
      );
      return { id: of('uid'), name: of('displayName'), files: new Map(files) };
    })
    .sort((one, other) => Number(one.id) - Number(other.id));
}
