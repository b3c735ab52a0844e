import type { MockObjects, MockVersion } from './mockObjects.ts';

export interface ListingHabits {
  /** The most entries of a page. S3 has 1000. */
  pageSize?: number;
  /** Storj: a prefix without a final slash reads its whole parent, and pages that have no match are empty. */
  scansParent?: boolean;
  /** Ceph 16 encodes the keys, but not the marker. */
  hasPlainMarker?: boolean;
}

const escaped = (text: string): string =>
  text.replace(/[&<>"]/g, (char) => `&${{ '&': 'amp', '<': 'lt', '>': 'gt', '"': 'quot' }[char]};`);
const encoded = (key: string): string =>
  /^[\w./-]*$/.test(key) ? key : encodeURIComponent(key).replaceAll('%2F', '/').replaceAll('%20', '+');
const owner = `<Owner><ID>${'0'.repeat(64)}</ID><DisplayName>mock</DisplayName></Owner>`;

/** A page of ListObjectVersions or ListObjectsV2, with as many elements as AWS sends. */
export function mockListing(objects: MockObjects, query: URLSearchParams, habits: ListingHabits): string {
  const [ofVersions, isEncoded] = [query.has('versions'), query.get('encoding-type') === 'url'];
  const prefix = query.get('prefix') ?? '';
  const scanned = habits.scansParent === true ? prefix.slice(0, prefix.lastIndexOf('/') + 1) : prefix;
  const isFlat = query.get('delimiter') === '/';
  const after =
    query.get('key-marker') ?? Buffer.from(query.get('continuation-token') ?? '', 'hex').toString();
  const afterVersion = query.get('version-id-marker');
  const most = Math.min(Number(query.get('max-keys') ?? 1000), habits.pageSize ?? 1000);
  const named = isEncoded ? encoded : escaped;
  let [entries, seen, previous, isPast, isTruncated] = ['', 0, '', false, false];
  let last: MockVersion | undefined;
  let date = { at: Number.NaN, text: '' };
  for (const object of objects.from(after > scanned ? after : scanned)) {
    const { key, version, isMarker = false } = object;
    if (!key.startsWith(scanned)) break;
    const isLatest = key !== previous;
    previous = key;
    if (key === after && !isPast) {
      isPast = version === afterVersion;
      continue;
    }
    const isBelow = key.includes('/', (key.startsWith(prefix) ? prefix : scanned).length);
    if ((!ofVersions && (!isLatest || isMarker)) || (isFlat && isBelow)) continue;
    isTruncated = seen++ === most;
    if (isTruncated) break;
    last = object;
    if (!key.startsWith(prefix)) continue;
    if (date.at !== object.at) date = { at: object.at, text: new Date(object.at).toISOString() };
    const tag = ofVersions ? (isMarker ? 'DeleteMarker' : 'Version') : 'Contents';
    const id = ofVersions ? `<VersionId>${version}</VersionId><IsLatest>${isLatest}</IsLatest>` : '';
    const data = isMarker
      ? ''
      : `<ETag>&quot;${object.etag ?? '0123456789abcdef0123456789abcdef'}&quot;</ETag><Size>${object.bytes}</Size><StorageClass>STANDARD</StorageClass>`;
    entries += `<${tag}><Key>${named(key)}</Key>${id}<LastModified>${date.text}</LastModified>${data}${owner}</${tag}>`;
  }
  const marker = (habits.hasPlainMarker === true ? escaped : named)(last?.key ?? '');
  const next = ofVersions
    ? `<NextKeyMarker>${marker}</NextKeyMarker><NextVersionIdMarker>${last?.version}</NextVersionIdMarker>`
    : `<NextContinuationToken>${Buffer.from(last?.key ?? '').toString('hex')}</NextContinuationToken>`;
  const root = ofVersions ? 'ListVersionsResult' : 'ListBucketResult';
  return `<?xml version="1.0" encoding="UTF-8"?>\n<${root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Prefix>${named(prefix)}</Prefix>${isTruncated ? next : ''}<IsTruncated>${isTruncated}</IsTruncated>${entries}${isEncoded ? '<EncodingType>url</EncodingType>' : ''}</${root}>`;
}
