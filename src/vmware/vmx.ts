import { MinimeError } from '../contract/errors.ts';
import { limits } from '../contract/limits.ts';
import { decodeAs, settingIn, textOf, unreadable } from './text.ts';

/** The settings of a VM. */
export interface Vmx {
  /** `key` in any letter case. Of two lines with one key, the last counts. */
  get(key: string): string | undefined;
  /** As they are written, each once, in the order of the file. */
  readonly keys: readonly string[];
}

const what = 'The .vmx file';
const plainKey = /^[\w.:*-]+$/;

/** Throws `invalid-input` if it is too large, or no `.vmx` at all. */
export function parseVmx(bytes: Uint8Array): Vmx {
  const { text, encoding } = textOf(bytes, what, limits.vmxFile);
  const escapesIn = encoding.startsWith('utf-') ? 'utf-8' : encoding;
  const settings = text.split(/[\r\n]+/).flatMap((line) => settingIn(line) ?? []);
  // Most binary data has an equals sign somewhere.
  if (!settings.some(({ key }) => plainKey.test(key)) || text.includes('\0'))
    throw unreadable(what, 'It is not a list of settings.');
  return vmxOf(settings.map(({ key, value }) => [key, unescaped(value, '|', escapesIn)]));
}

export function vmxOf(settings: readonly (readonly [key: string, value: string])[]): Vmx {
  const byKey = new Map(settings.map((setting) => [setting[0].toLowerCase(), setting]));
  return { get: (key) => byKey.get(key.toLowerCase())?.[1], keys: [...byKey.values()].map(([key]) => key) };
}

/** VMware writes a byte as `|22` in any value, and as `%2f` in names. */
export const unescaped = (value: string, mark: '|' | '%', encoding = 'utf-8'): string =>
  value.replace(mark === '|' ? /(?:\|[\da-f]{2})+/gi : /(?:%[\da-f]{2})+/gi, (run) => {
    const digits = run.split(mark).slice(1);
    return decodeAs(
      encoding,
      Uint8Array.from(digits, (pair) => Number.parseInt(pair, 16)),
    );
  });

const escaped = (value: string): string =>
  value.replace(/["#|]|[^ -~\u0080-\uffff]/g, (character) => {
    return `|${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`;
  });

/** One character for each byte, so that lines which do not change keep their bytes. */
const asBinary = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Undefined if the encoding has no single byte for one of the characters. */
function binaryIn(encoding: string, text: string): string | undefined {
  if (encoding === 'utf-8') return asBinary(utf8(text));
  if (encoding.startsWith('utf-')) return undefined;
  const known = Array.from({ length: 256 }, (_, byte) => decodeAs(encoding, Uint8Array.of(byte)));
  const codes = Array.from(text, (character) => (character === '\ufffd' ? -1 : known.indexOf(character)));
  return codes.includes(-1) ? undefined : asBinary(Uint8Array.from(codes));
}

/**
 * Sets or, with undefined, removes settings. All other lines stay as they are, and new ones come last. The file becomes
 * UTF-8 only if its encoding cannot say a new value.
 */
export function editVmx(
  bytes: Uint8Array,
  changes: Readonly<Record<string, string | undefined>>,
): Uint8Array {
  const { text, encoding } = textOf(bytes, what, limits.vmxFile);
  const wanted = new Map<string, { key: string; value: string | undefined }>();
  for (const [key, value] of Object.entries(changes)) {
    if (!plainKey.test(key))
      throw new MinimeError({ kind: 'invalid-input', message: `"${key}" is not a key of a .vmx file.` });
    const binary = binaryIn(encoding, escaped(value ?? ''));
    if (binary === undefined) return editVmx(inUtf8(text), changes);
    wanted.set(key.toLowerCase(), { key, value: value === undefined ? undefined : binary });
  }
  const [, mark = '', whole = ''] = /^(\xef\xbb\xbf)?(.*)$/s.exec(asBinary(bytes)) ?? [];
  const end = /\r\n|\r|\n/.exec(whole)?.[0] ?? '\n';
  const done = new Set<string>();
  const lineFor = (key: string): string => {
    const value = done.has(key.toLowerCase()) ? undefined : wanted.get(key.toLowerCase())?.value;
    done.add(key.toLowerCase());
    return value === undefined ? '' : `${key} = "${value}"${end}`;
  };
  const kept = whole.replace(/[^\r\n]+(?:\r\n|\r|\n)?/g, (line) => {
    const key = settingIn(line)?.key;
    return key !== undefined && wanted.has(key.toLowerCase()) ? lineFor(key) : line;
  });
  const added = [...wanted.values()].map(({ key }) => lineFor(key)).join('');
  const joint = added === '' || kept === '' || /[\r\n]$/.test(kept) ? '' : end;
  return Uint8Array.from(mark + kept + joint + added, (character) => character.charCodeAt(0));
}

const inUtf8 = (text: string): Uint8Array =>
  utf8(`.encoding = "UTF-8"\n${text.replace(/^[ \t]*\.?encoding[ \t]*=.*\r?\n?/gim, '')}`);

export function isOn(vmx: Vmx, key: string, usual = false): boolean {
  const value = vmx.get(key);
  return value === undefined ? usual : /^(?:true|yes|1)$/i.test(value.trim());
}
