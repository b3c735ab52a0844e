import { unescape as decoded } from 'node:querystring';
import { child, children, parseXml, text, type XmlElement } from '../../util/xml.ts';
import type { Listed } from '../objectStore.ts';

interface Page {
  objects: Listed[];
  /** The query for the next page. Undefined after the last. */
  next: Record<string, string> | undefined;
}

/** Parses an answer to ListObjectVersions or ListObjectsV2. Undefined if it is neither. */
export function pageOf(body: Buffer): Page | undefined {
  const root = rootOf(body.toString());
  if (root === undefined) return undefined;
  const field = (node: XmlElement, name: string): string => text(child(node, name));
  const isEncoded = field(root, 'EncodingType') === 'url';
  const keyIn = (node: XmlElement, name: string): string =>
    isEncoded ? decoded(field(node, name).replaceAll('+', ' ')) : field(node, name);
  const objects = children(root)
    .filter(({ tag }) => ['Version', 'DeleteMarker', 'Contents'].includes(tag))
    .map((node) => ({
      key: keyIn(node, 'Key'),
      version: field(node, 'VersionId'),
      isMarker: node.tag === 'DeleteMarker',
      bytes: Number(field(node, 'Size')),
      etag: field(node, 'ETag'),
      // Without a date, it must not pass for old.
      at: Date.parse(field(node, 'LastModified')) || Number.POSITIVE_INFINITY,
    }));
  // Ceph 16 encodes the keys, but not this one. Decoded, a crafted name would make the next page skip good objects.
  const marker = field(root, 'NextKeyMarker');
  const markers = Object.entries({
    'key-marker': marker === objects.at(-1)?.key ? marker : keyIn(root, 'NextKeyMarker'),
    'version-id-marker': field(root, 'NextVersionIdMarker'),
    'continuation-token': field(root, 'NextContinuationToken'),
  }).filter(([, value]) => value !== '');
  return { objects, next: field(root, 'IsTruncated') === 'true' ? Object.fromEntries(markers) : undefined };
}

function rootOf(xml: string): XmlElement | undefined {
  try {
    return parseXml(xml, xml.includes('<ListVersionsResult') ? 'ListVersionsResult' : 'ListBucketResult');
  } catch {
    return undefined;
  }
}
