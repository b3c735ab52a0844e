import { posix } from 'node:path';
import { disposableFiles, type StoredFormat, storedFormats } from '../../../src/contract/stored/formats.ts';
import { isTemporary } from '../../../src/files/replaceFile.ts';

const meanings: Record<string, string> = {
  '**': '.*',
  '*': '[^/]*',
  '{': '(?:',
  ',': '|',
  '}': ')',
  '.': '\\.',
};
const expressionOf = (pattern: string): RegExp =>
  new RegExp(`^${pattern.replace(/\*\*|[*{,}.]/g, (sign) => meanings[sign] ?? sign)}$`);

export const allFormats = Object.keys(storedFormats) as StoredFormat[];
const expressions = allFormats.map((format) => ({ format, expression: expressionOf(storedFormats[format]) }));
const disposable = disposableFiles.map(expressionOf);

/** Returns undefined for a path that the list of stored formats lacks. */
export const formatOf = (path: string): StoredFormat | undefined =>
  expressions.find(({ expression }) => expression.test(path))?.format;

export const isDisposable = (path: string): boolean =>
  isTemporary(posix.basename(path)) || disposable.some((expression) => expression.test(path));

/** Two folders in `/var/lib/minime` are places of their own in the list. */
export const listedPath = (path: string): string =>
  path.replace(/^state\/documents\//, 'cib/').replace(/^state\/quorum\//, 'quorum/');
