import { parse } from 'jsonc-parser';
import { z } from 'zod';
import { sheetKeyIn } from '../../../../contract/backups/vault.ts';
import { decodeTyped, readTypedJson } from '../typedJson.ts';

// Reads secrets from the files in which providers and their tools hand them out. No message quotes a value.

const secretsSchema = z
  .object({ sheetKey: z.string(), accessKey: z.string(), secretKey: z.string(), proxy: z.string() })
  .partial();
export type Secrets = z.infer<typeof secretsSchema> & { region?: string | undefined };

/**
 * These are the names that AWS, MinIO, rclone, s3cmd, Ceph, Wasabi, B2, Garage and Scaleway give to keys. A
 * name is compared in lower case, and only by its letters.
 */
const names = {
  accessKey: /^((aws|scw)?accesskey(id)?|(b?application)?keyid)$/,
  secretKey: /^((aws|scw)?secret(access)?key|b?applicationkey)$/,
  region: /^(aws(default)?)?region$/,
  token: /^(aws)?sessiontoken$/,
};

type Pair = readonly [name: string, value: string];

/** Our own JSON, a provider's file, a recovery sheet, or a sheet and one of the others in a row. */
export function secretsIn(bytes: Buffer): { value: Secrets } | { problem: string } {
  const whole = decodeTyped(bytes).replaceAll('\uFEFF', '');
  const lines = whole.split(/\r\n?|\n/).filter((line) => !/^\s*([#;]|$)/.test(line));
  const isSheetLine = (line: string): boolean => /^\W*AGE\W*SECRET\W*KEY/i.test(line);
  const rest = lines.filter((line) => !isSheetLine(line));
  const sheetLines = lines.filter(isSheetLine);
  if (new Set(sheetLines).size > 1) return { problem: 'The input has several recovery sheets.' };
  const [sheetKey] = sheetLines;
  if (lines.length === 0 && whole.trim() === '') return { value: {} };
  // A key that was typed from paper may have several lines, or no prefix.
  if (!/[{=:,;\t]/.test(rest.join('')) && (sheetKey !== undefined || sheetKeyIn(lines.join('')) !== ''))
    return { value: { sheetKey: lines.join('') } };
  const text = sheetKey === undefined && /^\s*[{[]\s*["{}]/.test(whole) ? whole : rest.join('\n');
  const read = /^\s*(\{|\[\s*\{)/.test(text)
    ? fromJson(text)
    : fromPairs(pairsInTable(rest) ?? pairsInLines(rest));
  return 'problem' in read || sheetKey === undefined ? read : { value: { ...read.value, sheetKey } };
}

function fromJson(text: string): ReturnType<typeof secretsIn> {
  const own = readTypedJson(Buffer.from(text), secretsSchema);
  if ('value' in own || own.problem.startsWith('It is not JSON')) return own;
  const pairs = pairsInJson(parse(text), 0);
  // In our own form an unknown name is a typing error. MinIO's file differs from it only by these three.
  const isOwn = pairs.some(([name]) => name in secretsSchema.shape);
  const isForeign = !isOwn || pairs.some(([name]) => ['url', 'api', 'path', 'status'].includes(name));
  if (!isForeign) return own;
  const read = fromPairs(pairs);
  const { sheetKey, proxy } = Object.fromEntries(pairs);
  if ('value' in read)
    return { value: { ...read.value, ...(sheetKey && { sheetKey }), ...(proxy && { proxy }) } };
  return pairs.some(([name]) => names.accessKey.test(lettersOf(name))) ? read : own;
}

const pairsInJson = (given: unknown, depth: number): Pair[] =>
  typeof given !== 'object' || given === null || depth > 3
    ? []
    : Object.entries(given).flatMap(([name, value]): Pair[] =>
        typeof value === 'string' ? [[name, value]] : pairsInJson(value, depth + 1),
      );

const lettersOf = (name: string): string => name.toLowerCase().replace(/[^a-z]/g, '');
const unquoted = (text: string): string =>
  text
    .trim()
    .replace(/^(["'])(.*)\1$/, '$2')
    .trim();

/** Undefined unless a line is the header of a table of keys. */
function pairsInTable(lines: readonly string[]): Pair[] | undefined {
  for (const separator of [',', ';', '\t', '|']) {
    const rows = lines.map((line) => cellsOf(line, separator));
    const at = rows.findIndex((row) =>
      [names.accessKey, names.secretKey].every((name) => row.some((cell) => name.test(lettersOf(cell)))),
    );
    const header = rows[at];
    if (header !== undefined)
      return rows
        .slice(at + 1)
        .filter((row) => row.filter(Boolean).length > 1)
        .flatMap((row) => header.map((name, column): Pair => [name, row[column] ?? '']));
  }
  return undefined;
}

/** A password in a neighbouring cell may have the separator, between quotes. */
function cellsOf(line: string, separator: string): string[] {
  const cells = [''];
  let isQuoted = false;
  for (const char of line) {
    if (char === '"') isQuoted = !isQuoted;
    else if (char === separator && !isQuoted) cells.push('');
    else cells[cells.length - 1] += char;
  }
  return cells.map((cell) => cell.trim());
}

const pairsInLines = (lines: readonly string[]): Pair[] =>
  lines.flatMap((line): Pair[] => {
    const [, name, value = ''] = /^(?:export |set |\$env:)?([\w -]{1,40})[=:](.*)$/i.exec(line.trim()) ?? [];
    return name === undefined ? [] : [[name, unquoted(value)]];
  });

function fromPairs(pairs: readonly Pair[]): ReturnType<typeof secretsIn> {
  const valuesOf = (name: RegExp): string[] => [
    ...new Set(pairs.flatMap(([each, value]) => (value !== '' && name.test(lettersOf(each)) ? [value] : []))),
  ];
  const [ids, secrets, regions] = [
    valuesOf(names.accessKey),
    valuesOf(names.secretKey),
    valuesOf(names.region),
  ];
  if (ids.length > 1 || secrets.length > 1)
    return {
      problem: 'The input has several access keys. Copy the one for this vault into a file of its own.',
    };
  if (ids.length === 0 || secrets.length === 0)
    return { problem: 'The input has no access key with its secret in a form that Minime knows.' };
  if (valuesOf(names.token).length > 0)
    return { problem: 'This access key has a session token, so it will expire. Create a permanent one.' };
  return {
    value: { accessKey: ids[0], secretKey: secrets[0], ...(regions.length === 1 && { region: regions[0] }) },
  };
}
