import { bytesOf, textOf } from './byteNames.ts';
import { wordList } from './guestfishWords.ts';

/*
 * libguestfs packs only whole folders, so a choice of names becomes patterns that exclude all the others. That way tar
 * itself preserves names, owners, permissions and links. Pure.
 */

/** A pattern cannot hold a line break, only "a control character". So names that differ only in these count as one. */
const alike = (name: string): string => name.replace(/[^ -~\u0080-\u{10ffff}]/gu, '\n');

/** tar drops the spaces at the end of a pattern. */
const literal = (text: string): string =>
  text
    .replace(/[\\*?[\]]/g, '\\$&')
    .replaceAll('\n', '[[:cntrl:]]')
    .replace(/ $/, '[ ]');

/** As bytes, since tar compares those. */
const keyOf = (name: string): string => bytesOf(alike(name)).toString('latin1');

/** One pattern covers all names that begin in a way in which no wanted name does, so a large folder needs few. */
function patternsFor(all: readonly string[], wanted: readonly string[]): string[] {
  const keys = new Set(wanted);
  const beginnings = new Set<string>();
  for (const key of wanted)
    for (let length = 1; length <= key.length; length++) beginnings.add(key.slice(0, length));
  const starts = new Set<string>();
  for (const key of all) {
    if (keys.has(key)) continue;
    let length = 1;
    while (length <= key.length && beginnings.has(key.slice(0, length))) length++;
    starts.add(key.slice(0, length));
  }
  // A name with which a wanted one begins is excluded alone.
  return [...starts].map(
    (start) => `./${literal(textOf(Buffer.from(start, 'latin1')))}${beginnings.has(start) ? '' : '*'}`,
  );
}

/** The patterns for each run of tar, as few as fit into an argument of `bytes`. Undefined if those for one name do not. */
export function passesFor(
  all: readonly string[],
  wanted: readonly string[],
  bytes: number,
): string[][] | undefined {
  const keys = all.map(keyOf);
  const split = (some: readonly string[]): string[][] | undefined => {
    const patterns = patternsFor(keys, some);
    if (bytesOf(wordList(patterns)).length <= bytes) return [patterns];
    if (some.length < 2) return undefined;
    const half = Math.ceil(some.length / 2);
    const first = split(some.slice(0, half));
    const second = first && split(some.slice(half));
    return first && second && [...first, ...second];
  };
  // Neighbours in this order share their beginnings, and so need few patterns.
  return split([...new Set(wanted.map(keyOf))].sort());
}
