import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../scripts/build/targets.ts';
import { FixtureFolder } from './fixtureFolder.ts';

const fixtures = new FixtureFolder(import.meta.dirname);
const pinned = new FixtureFolder(fixtures.path('01b0cc49'));
/** Other tests keep these pages true to the code. */
const today = new FixtureFolder(join(root, 'docs'));

test('no fixture that 0.4.1 had is changed or gone', () => {
  const sumOf = (path: string): string =>
    fixtures.has(path)
      ? createHash('sha256')
          .update(readFileSync(fixtures.path(path)))
          .digest('hex')
      : '';
  expect(
    pinned.lines('fixtures.sha256').filter((line) => sumOf(line.slice(66)) !== line.slice(0, 64)),
  ).toEqual([]);
});

/** Returns the type of each field and the choices of each flag, by the heading and the first cell of their row. */
function rowsOf(folder: FixtureFolder, page: string): Map<string, string> {
  const rows = new Map<string, string>();
  let heading = '';
  for (const line of folder.lines(`reference/${page}`)) {
    if (line.startsWith('#')) heading = line.replace(/^#+ /, '');
    if (line.startsWith('### vmcl')) rows.set(heading, '');
    const [name = '', type = '', meaning] = line
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim());
    const choices = /\(choices: [^)]*/.exec(type)?.[0] ?? '';
    if (/^(`|\d+$)/.test(name)) rows.set(`${heading}: ${name}`, meaning === undefined ? choices : type);
  }
  return rows;
}

const kindOf = (type: string): string | undefined =>
  /^(text|number|integer|boolean|UUID|list)\b/.exec(type)?.[1];
const isOptional = (type: string): boolean => type.endsWith(', optional');

test.each(pinned.names('reference'))('the reference %s still offers all that 0.4.1 did', (page) => {
  const rows = rowsOf(today, page);
  const isKept = ([name, then]: [string, string]): boolean => {
    const now = rows.get(name) ?? rows.get(name.replace(' (required)', ''));
    if (now === undefined) return false;
    // The fields of a small object are named in its type, and get rows of their own once it grows.
    const isListed = (value: string): boolean =>
      now.includes(value) || ['.', '[].'].some((step) => rows.has(name.slice(0, -1) + step + value.slice(1)));
    // Settings are input, so they may become optional. Output may not.
    const isAsCertain = page === 'settings.md' || isOptional(then) || !isOptional(now);
    const isSameKind = kindOf(then) === undefined || kindOf(then) === kindOf(now);
    return isAsCertain && isSameKind && (then.match(/`[^`]+`|"[^"]+"/g) ?? []).every(isListed);
  };
  const before = [...rowsOf(pinned, page)];
  expect(before).not.toEqual([]);
  expect(before.filter((row) => !isKept(row))).toEqual([]);
});

test('no command of 0.4.1 requires a further flag', () => {
  const before = rowsOf(pinned, 'vmcl.md');
  const required = [...rowsOf(today, 'vmcl.md').keys()].filter((name) => name.endsWith('(required)'));
  expect(required.filter((name) => before.has(name.split(':')[0] ?? '') && !before.has(name))).toEqual([]);
});
