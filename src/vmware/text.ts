import { MinimeError } from '../contract/errors.ts';
import { type Limit, shownLimit } from '../contract/limits.ts';
import { markedEncoding } from '../util/encoding.ts';

/** As a stream, because some releases of Node otherwise read windows-1252 as Latin-1. */
export function decodeAs(encoding: string, bytes: Uint8Array): string {
  const decoder = new TextDecoder(encoding);
  return decoder.decode(bytes, { stream: true }) + decoder.decode();
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/** Code pages that Windows numbers, and that the standard knows by name. */
const codePages: Readonly<Record<string, string>> = {
  932: 'shift_jis',
  936: 'gbk',
  949: 'euc-kr',
  950: 'big5',
};

function standardName(label: string): string | undefined {
  try {
    return new TextDecoder(codePages[/^windows-(\d+)/i.exec(label)?.[1] ?? ''] ?? label).encoding;
  } catch {
    return undefined;
  }
}

/** An editor may have saved the file in another encoding than it names, so its bytes count first. */
function encodingOf(bytes: Uint8Array): string {
  const marked = markedEncoding(bytes);
  if (marked !== undefined) return marked;
  const label = /^(?:[ \t]*\.?|<\?xml [^>\r\n]{0,40})encoding[ \t]*=[ \t]*["']?([\w-]+)/im.exec(
    decodeAs('windows-1252', bytes),
  )?.[1];
  const named = standardName(label ?? 'utf-8');
  if (named !== undefined && !named.startsWith('utf-')) return named;
  return isUtf8(bytes) ? 'utf-8' : 'windows-1252';
}

/** The text of a `.vmx`, a descriptor or an `.ovf`. `what` begins a sentence. Throws `invalid-input`. */
export function textOf(bytes: Uint8Array, what: string, limit: Limit): { text: string; encoding: string } {
  if (bytes.length > limit.value) throw unreadable(what, `It is larger than ${shownLimit(limit)}.`);
  const encoding = encodingOf(bytes);
  return { text: decodeAs(encoding, bytes), encoding };
}

export const unreadable = (what: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${what} cannot be read.`,
    cause,
    remedy: 'Check that the program that made the VM can open it, and copy or export it again.',
  });

/** `key = "value"`, with or without quotes. Undefined for a comment or any other line. */
export function settingIn(line: string): { key: string; value: string } | undefined {
  const at = line.indexOf('=');
  const key = line.slice(0, Math.max(at, 0)).trim();
  if (!/^[^\s#"\0]+$/.test(key)) return undefined;
  const rest = line.slice(at + 1).trim();
  const value = rest.startsWith('"') ? rest.split('"', 2)[1] : rest.split('#', 1)[0]?.trim();
  return { key, value: value ?? '' };
}

/** Undefined unless it is a whole number from 0 on. */
export const wholeNumber = (text: string | undefined): number | undefined =>
  /^\d{1,15}$/.test(text?.trim() ?? '') ? Number(text) : undefined;
