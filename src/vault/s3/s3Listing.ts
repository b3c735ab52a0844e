import { unescape as decoded } from 'node:querystring';
import { limits } from '../../contract/limits.ts';
import type { Listed } from '../objectStore.ts';

// A large vault has millions of versions, so a page is read in one pass and without a tree. Tags are found in a string with
// one character for each byte. Values are copied from the bytes, since a slice of that string would keep all of it alive.

export interface Page {
  objects: Listed[];
  /** The query for the next page. Undefined after the last. */
  next: Record<string, string> | undefined;
  /** False for an answer to ListObjects, which knows no versions. */
  hasVersions: boolean;
}

const [slash, mostDepth, longestValue] = [47, 8, 8192];
const prolog = /^(?:\xEF\xBB\xBF)?\s*(?:<\?[^>]*>\s*)?<(ListVersionsResult|ListBucketResult)(?:\s[^>]*)?>/;
const pageFields = new Set([
  'EncodingType',
  'IsTruncated',
  'NextKeyMarker',
  'NextVersionIdMarker',
  'NextContinuationToken',
]);

/** Parses an answer to ListObjectVersions or ListObjectsV2. Undefined if it is neither, is cut off, or exceeds a limit. */
export function pageOf(body: Buffer): Page | undefined {
  const xml = body.toString('latin1');
  const [head, root] = prolog.exec(body.toString('latin1', 0, 1024)) ?? [];
  if (head === undefined) return undefined;
  const objects: Listed[] = [];
  const fields: Record<string, string> = {};
  let object: Listed | undefined;
  let [at, depth, left] = [head.length, 1, limits.vaultPageParts.value];
  let [date, time] = ['', Number.POSITIVE_INFINITY];
  while (depth > 0) {
    const open = xml.indexOf('<', at);
    const start = open < 0 ? 0 : xml.indexOf('>', open) + 1;
    if (start === 0) return undefined;
    at = start;
    if (xml.charCodeAt(open + 1) === slash) {
      if (--depth === 1) object = undefined;
      if (depth === 0 && !xml.startsWith(`</${root}`, open)) return undefined;
      continue;
    }
    if (--left < 0) return undefined;
    if (xml.charCodeAt(start - 2) === slash) continue;
    const end = xml.indexOf('<', start);
    if (end < 0 || end - start > longestValue) return undefined;
    if (xml.charCodeAt(end + 1) !== slash) {
      if (++depth > mostDepth) return undefined;
      at = end;
      if (depth > 2) continue;
      const name = nameOf(xml, open, start);
      if (name !== 'Version' && name !== 'Contents' && name !== 'DeleteMarker') continue;
      // Without a date, it must not pass for old.
      const never = Number.POSITIVE_INFINITY;
      object = { key: '', version: '', isMarker: name === 'DeleteMarker', bytes: 0, etag: '', at: never };
      objects.push(object);
      continue;
    }
    // This element has only text.
    at = xml.indexOf('>', end) + 1;
    if (at === 0) return undefined;
    if (depth === 1) {
      const name = nameOf(xml, open, start);
      if (pageFields.has(name)) fields[name] = textOf(body, start, end);
    } else if (depth === 2 && object !== undefined) {
      // The closing tag has the name without any attributes.
      const length = at - end - 3;
      if (length === 3 && xml.startsWith('Key', open + 1)) object.key = textOf(body, start, end);
      else if (length === 9 && xml.startsWith('VersionId', open + 1))
        object.version = textOf(body, start, end);
      else if (length === 4 && xml.startsWith('Size', open + 1)) object.bytes = Number(xml.slice(start, end));
      else if (length === 4 && xml.startsWith('ETag', open + 1)) object.etag = etagOf(body, xml, start, end);
      else if (length === 12 && xml.startsWith('LastModified', open + 1)) {
        const text = xml.slice(start, end);
        if (text !== date) time = Date.parse(text) || Number.POSITIVE_INFINITY;
        date = text;
        object.at = time;
      }
    }
  }
  // An entry whose name was not understood must not pass for a missing object.
  if (objects.some(({ key }) => key === '')) return undefined;
  const keyOf = fields.EncodingType === 'url' ? urlDecoded : (key: string): string => key;
  for (const each of objects) each.key = keyOf(each.key);
  // Ceph 16 encodes the keys, but not this one. Decoded, a crafted name would make the next page skip good objects.
  const marker = fields.NextKeyMarker ?? '';
  const markers = Object.entries({
    'key-marker': marker === objects.at(-1)?.key ? marker : keyOf(marker),
    'version-id-marker': fields.NextVersionIdMarker ?? '',
    'continuation-token': fields.NextContinuationToken ?? '',
  }).filter(([, value]) => value !== '');
  return {
    objects,
    next: fields.IsTruncated?.trim() === 'true' ? Object.fromEntries(markers) : undefined,
    hasVersions: root === 'ListVersionsResult',
  };
}

function nameOf(xml: string, open: number, start: number): string {
  const tag = xml.slice(open + 1, start - 1);
  return tag.length > 8 && /\s/.test(tag) ? tag.slice(0, tag.search(/\s/)) : tag.trimEnd();
}

const urlDecoded = (key: string): string =>
  key.includes('%') || key.includes('+') ? decoded(key.replaceAll('+', ' ')) : key;

const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

function textOf(body: Buffer, start: number, end: number): string {
  const text = body.toString('utf8', start, end);
  if (!text.includes('&')) return text;
  return text.replace(
    /&(?:#(x[\da-fA-F]{1,5}|\d{1,6})|(amp|lt|gt|quot|apos));/g,
    (_all, code, name: string) =>
      code === undefined ? (entities[name] as string) : String.fromCodePoint(Number(`0${code}`)),
  );
}

/** Nearly every ETag stands between two escaped quotes, which need no search. */
function etagOf(body: Buffer, xml: string, start: number, end: number): string {
  const quote = xml.startsWith('&quot;', start) ? '&quot;' : '&#34;';
  const { length } = quote;
  return end - start >= 2 * length && xml.startsWith(quote, start) && xml.startsWith(quote, end - length)
    ? `"${textOf(body, start + length, end - length)}"`
    : textOf(body, start, end);
}
