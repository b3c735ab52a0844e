import { note } from '../host.ts';

/** A program that a shell of the host has started. */
export interface Call {
  folder: string;
  print(text: string): void;
  /** Aborted when it is killed. */
  signal: AbortSignal;
}

/** Ends a command with this text on standard error. */
export class Failure extends Error {
  readonly code: number;

  constructor(message: string, code = 1) {
    super(message);
    this.code = code;
  }
}

/** For what a real host would not understand either, or this one does not know. */
export function unknown(message: string): Failure {
  note('refused', message);
  return new Failure(message);
}

/** `known`: short names by long names; a short name that ends in a colon takes a value. Returns long names. */
export function parseOptions(
  args: readonly string[],
  known: Record<string, string>,
): { options: Map<string, string>; rest: string[] } {
  const [options, rest, left] = [new Map<string, string>(), [] as string[], [...args]];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!word.startsWith('-')) {
      rest.push(word);
      continue;
    }
    const [, flag, joined] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [word, word];
    const [name, short] =
      Object.entries(known).find(([long, letter]) => flag === `--${long}` || flag === `-${letter[0]}`) ?? [];
    const value = short?.endsWith(':') === true ? (joined ?? left.shift()) : '';
    if (name === undefined || value === undefined) throw unknown(`Error: Invalid option ${flag}`);
    options.set(name, value);
  }
  return { options, rest };
}

/** Columns as wide as their widest cell. */
export function table(rows: readonly (readonly string[])[], gap: number, ruled = false): string {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const all = ruled
    ? rows.toSpliced(
        1,
        0,
        widths.map((width) => '-'.repeat(width)),
      )
    : rows;
  return all
    .map(
      (row) =>
        `${row
          .map((cell, column) => cell.padEnd((widths[column] ?? 0) + gap))
          .join('')
          .trimEnd()}\n`,
    )
    .join('');
}
