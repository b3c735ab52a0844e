import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../host/ports/clock.ts';
import { pageOf } from './s3Listing.ts';
import { S3Store } from './s3Store.ts';
import { MockBucket } from './testing/mockBucket.ts';

const parsed = (inner: string) => pageOf(Buffer.from(`<ListVersionsResult>${inner}</ListVersionsResult>`));
const page = `<?xml version="1.0"?>
<ListVersionsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
  <KeyMarker/><IsTruncated>true</IsTruncated>
  <NextKeyMarker>b</NextKeyMarker><NextVersionIdMarker>2</NextVersionIdMarker>
  <Version xmlns="">
    <Owner><Key>not this</Key></Owner>
    <Key>ä &amp;&#x41;&#66;</Key><VersionId>1</VersionId><ETag>&#34;e&#34;</ETag><Size>7</Size>
    <LastModified>2026-12-17T02:00:00.000Z</LastModified>
  </Version>
  <DeleteMarker><Key>b</Key><VersionId>2</VersionId></DeleteMarker>
</ListVersionsResult>`;

test('a page gives its versions, its delete markers and the next query', () => {
  expect(pageOf(Buffer.from(page))).toEqual({
    hasVersions: true,
    next: { 'key-marker': 'b', 'version-id-marker': '2' },
    objects: [
      { key: 'ä &AB', version: '1', isMarker: false, bytes: 7, etag: '"e"', at: Date.UTC(2026, 11, 17, 2) },
      { key: 'b', version: '2', isMarker: true, bytes: 0, etag: '', at: Number.POSITIVE_INFINITY },
    ],
  });
});

test('a page that is cut off anywhere is no page', () => {
  for (let length = 0; length < page.length; length++)
    expect(pageOf(Buffer.from(page.slice(0, length)))).toBeUndefined();
});

test('too many elements, too deep ones and too long values are refused', () => {
  expect(parsed('<a/>'.repeat(1000))).toBeDefined();
  expect(parsed('<a/>'.repeat(200_001))).toBeUndefined();
  expect(parsed('<a>'.repeat(20) + '</a>'.repeat(20))).toBeUndefined();
  expect(parsed(`<Version><Key>${'a'.repeat(9000)}</Key></Version>`)).toBeUndefined();
});

test.each([{}, { hasPlainMarker: true }, { versions: 'unknown' }] as const)(
  'a mock bucket lists stored objects among those without content, over many pages: %o',
  async (habits) => {
    const mock = await MockBucket.start({ habits: { ...habits, pageSize: 2 } });
    onTestFinished(() => mock.close());
    const store = new S3Store(mock.bucket, systemClock);
    mock.objects.addListed(5, (index) => ({ key: `d/${index}`, version: 'null', bytes: 9, at: 1 }));
    for (const key of ['d/2 %41+<', 'c', 'e']) await store.put(key, [Buffer.from('x')]);
    await store.remove({ key: 'd/1', version: 'null' });
    const keys: string[] = [];
    for await (const { key } of store.list('d/')) keys.push(key);
    expect(keys).toEqual(['d/0', 'd/2', 'd/2 %41+<', 'd/3', 'd/4']);
  },
);
