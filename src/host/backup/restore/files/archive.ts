import type { Lacks, Unreadable } from '../../../../contract/backups/pointFiles.ts';
import { printableLine } from '../../../../contract/printable.ts';
import { endOfArchive, type Member, membersOf, textMember } from './tarMembers.ts';
import { whyReparsed } from './unreadable.ts';

/** An archive is handed on, so it says itself what it lacks. */
const noteName = 'MISSING-FILES.txt';

/** For the paths that are kept in memory. A file server may have millions of deduplicated files. */
const mostBytes = 16 * 2 ** 20;
const costOf = (path: string): number => 2 * path.length + 50;
const namedInAnswer = 20;
const mostCauses = 100;

export interface Packing {
  /** Each runs tar once. */
  passes: readonly (() => AsyncIterable<Buffer>)[];
  isNtfs: boolean;
  /** Of these empty folders, those whose files are elsewhere. It is called while no pass runs. */
  standIns: (paths: readonly string[]) => Promise<Map<string, Unreadable>>;
}

/** Counts what an archive lacks, and remembers as many of the paths as fit. */
class Gaps {
  readonly #byCause = new Map<string, { why: Unreadable; paths: Set<string> }>();
  #count = 0;
  #mountPoints = 0;
  #room = mostBytes;

  add(path: string, why: Unreadable): void {
    this.#count++;
    if (why.isMountPoint === true) this.#mountPoints++;
    if (this.#room < costOf(path) || (this.#byCause.size >= mostCauses && !this.#byCause.has(why.cause)))
      return;
    this.#room -= costOf(path);
    const group = this.#byCause.get(why.cause) ?? { why, paths: new Set() };
    this.#byCause.set(why.cause, group);
    group.paths.add(path);
  }

  whyOf(path: string): Unreadable | undefined {
    return [...this.#byCause.values()].find(({ paths }) => paths.has(path))?.why;
  }

  /** One path of each cause comes first. */
  summary(note: string): Lacks | undefined {
    const named = [...this.#byCause.values()]
      .flatMap(({ why, paths }) =>
        [...paths].slice(0, namedInAnswer).map((path, rank) => ({ rank, entry: { path, ...why } })),
      )
      .sort((a, b) => a.rank - b.rank);
    const first = named.slice(0, namedInAnswer).map(({ entry }) => entry);
    return this.#count === 0
      ? undefined
      : { count: this.#count, first, note, mountPoints: this.#mountPoints };
  }

  text(): string {
    const groups = [...this.#byCause.values()];
    const more = groups.reduce((left, { paths }) => left - paths.size, this.#count);
    return [
      'This archive lacks the content of these files and folders.',
      ...groups.flatMap(({ why, paths }) => [
        '',
        `${why.cause} ${why.remedy ?? ''}`,
        ...[...paths].map((path) => `  ${printableLine(path)}`),
      ]),
      ...(more === 0 ? [] : ['', `It lacks ${more} more.`]),
      '',
    ].join('\n');
  }
}

/** Collects the folders that no member follows into. tar writes the content of a folder right after it. */
class EmptyFolders {
  readonly paths: string[] = [];
  isCut = false;
  #room = mostBytes;

  see({ path, kind }: Member): void {
    const last = this.paths.at(-1);
    if (last !== undefined && path.startsWith(`${last}/`)) {
      this.paths.pop();
      this.#room += costOf(last);
    }
    if (kind !== 'folder' || path === '') return;
    this.isCut ||= this.#room < costOf(path);
    if (this.isCut) return;
    this.paths.push(path);
    this.#room -= costOf(path);
  }
}

const unchecked: Unreadable = {
  cause: 'It has too many empty folders to check whether each stands for another file system.',
  remedy: 'Download smaller folders to find out.',
};

/**
 * Joins the passes into one tar archive. It leaves out the dead links that stand for what libguestfs cannot read, and
 * ends with a note of all that it lacks. `lacks` answers once `data` has ended.
 */
export function packed({ passes, isNtfs, standIns }: Packing): {
  data: AsyncGenerator<Buffer>;
  lacks: () => Lacks | undefined;
} {
  const gaps = new Gaps();
  const empty = new EmptyFolders();
  const taken = new Set<string>();
  let note = noteName;
  // Most files of Windows itself have a second name.
  const whyDead = ({ kind, target }: Member): Unreadable | undefined => {
    if (kind === 'hard link') return gaps.whyOf(target.slice(2));
    return kind === 'link' ? whyReparsed(target) : undefined;
  };
  const keep = (member: Member): boolean => {
    empty.see(member);
    if (member.path.toUpperCase().endsWith(noteName.toUpperCase()) && !member.path.includes('/'))
      taken.add(member.path.toUpperCase());
    const why = isNtfs ? whyDead(member) : undefined;
    if (why !== undefined) gaps.add(member.path, why);
    return why === undefined;
  };
  async function* data(): AsyncGenerator<Buffer> {
    for (const pass of passes) yield* membersOf(pass(), keep);
    for (const [path, why] of await standIns(empty.paths)) gaps.add(path, why);
    if (empty.isCut) gaps.add('.', unchecked);
    // The note must not replace a file of the guest when the archive is unpacked.
    for (let number = 2; taken.has(note.toUpperCase()); number++) note = `${number}-${noteName}`;
    if (gaps.summary(note) !== undefined) yield textMember(note, gaps.text());
    yield endOfArchive();
  }
  return { data: data(), lacks: () => gaps.summary(note) };
}
