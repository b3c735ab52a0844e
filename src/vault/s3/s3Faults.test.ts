import { expect, onTestFinished, test, vi } from 'vitest';
import { ListingProgress } from './listingProgress.ts';
import { S3Store } from './s3Store.ts';
import { type MockAnswer, MockBucket, type MockOptions, refusal } from './testing/mockBucket.ts';
import { mockProviders } from './testing/mockProviders.ts';

async function storeOn(options: MockOptions, folder = '') {
  const mock = await MockBucket.start(options);
  onTestFinished(() => mock.close());
  const waits: number[] = [];
  const clock = { now: Date.now, sleep: async (ms: number) => void waits.push(ms) };
  const store = new S3Store({ ...mock.bucket, address: mock.bucket.address + folder }, clock);
  const keys = async (prefix = '') => {
    const found: string[] = [];
    for await (const { key } of store.list(prefix)) found.push(key);
    return found;
  };
  return { mock, store, waits, keys };
}
const first = (...answers: MockAnswer[]): MockOptions => ({ before: () => answers.shift() });
const object = { key: 'a', version: '1' };
const listed = (index: number) => ({ key: `data/${1e6 + index}`, version: '1', bytes: 1, at: 1 });

test.each([
  ['an error', refusal(200, 'InternalError').body],
  ['cut XML', '<?xml version="1.0"?><ListVersionsResult><Version><Key>a</Key></Version>'],
  ['only its first line', '<?xml version="1.0"?>\n'],
  ['nothing', ''],
])(
  'a listing with the status 200 and %s is repeated, and does not blame the address',
  async (_name, body) => {
    const { mock, keys } = await storeOn(first({ status: 200, body }));
    mock.objects.addListed(1, listed);
    expect(await keys()).toEqual(['data/1000000']);
    mock.options.before = () => ({ status: 200, body });
    await expect(keys()).rejects.toMatchObject({ kind: 'unreachable' });
  },
);

test('half an answer about a lock is repeated, and is no lifted lock', async () => {
  const { mock, store } = await storeOn(first({ status: 200, body: '<Retention><Mo' }));
  mock.objects.of('a').push({ ...object, bytes: 1, at: 1, until: 5000 });
  expect(await store.lockedUntil(object)).toBe(5000);
});

test('waits differ, and follow Retry-After within a limit', async () => {
  const slow = (after = ''): MockAnswer => ({
    ...refusal(503, 'SlowDown'),
    headers: { 'retry-after': after },
  });
  const { keys, waits } = await storeOn(first(slow('7'), slow('99999'), slow(), slow(), slow(), slow()));
  await keys();
  expect(waits.slice(0, 2)).toEqual([7000, 120_000]);
  expect(waits.slice(2)).not.toEqual([2000, 4000, 8000, 15_000]);
});

test('a listing that drips is given up', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { mock, keys } = await storeOn({
    before: ({ response }) => {
      response.write(' ', () => setTimeout(() => vi.advanceTimersByTime(61_000), 5));
      return 'handled';
    },
  });
  await expect(keys()).rejects.toThrow('does not finish its answers in time');
  expect(mock.counts.list.requests).toBe(2);
});

test('empty pages without end are given up', async () => {
  let page = 0;
  const { keys } = await storeOn({
    before: () => ({
      status: 200,
      body: `<ListVersionsResult><IsTruncated>${page < 400}</IsTruncated><NextKeyMarker>${page++}</NextKeyMarker></ListVersionsResult>`,
    }),
  });
  await expect(keys()).rejects.toThrow('does not end');
});

const listing = (pages: number, objects: number, tookMs: number) => () => {
  const progress = new ListingProgress('b');
  for (let page = 0; page < pages; page++) progress.note(objects, tookMs, { marker: String(page) });
};

test('30 million versions are listed on a slow line, but neither a trickle nor full pages go on for ever', () => {
  expect(listing(30_000, 1000, 10_000)).not.toThrow();
  expect(listing(30, 1, 10_000)).toThrow('does not end');
  expect(listing(100_000, 1000, 1)).toThrow('does not end');
});

test('on a mock of Storj, the README is found without a walk through the bucket', async () => {
  const { mock, store, keys } = await storeOn(mockProviders.Storj);
  mock.objects.addListed(50, listed);
  await store.put('README.txt', []);
  expect(await keys('README.txt')).toEqual(['README.txt']);
  expect(mock.counts.list.requests).toBe(1);
});

test.each([
  ['Storj', 'put', refusal(403, 'StorageLimitExceeded'), 'storage', 'is full.'],
  ['Storj', 'put', refusal(403, 'SegmentsLimitExceeded'), 'storage', 'is full.'],
  ['Storj', 'get', refusal(403, 'BandwidthLimitExceeded'), 'not-permitted', 'no more downloads'],
  ['B2', 'get', refusal(403, 'AccessDenied', 'download cap exceeded'), 'not-permitted', 'no more downloads'],
  [
    'B2',
    'setLock',
    refusal(403, 'AccessDenied', 'Transaction cap exceeded'),
    'not-permitted',
    'no more requests',
  ],
  ['B2', 'now', refusal(403, 'InvalidAccessKeyId', 'Malformed Access Key Id'), 'auth-failed', 'master key'],
  ['AWS', 'get', refusal(403, 'AllAccessDisabled'), 'not-permitted', 'unpaid bill'],
  ['AWS', 'get', refusal(400, 'KMS.DisabledException'), 'not-permitted', 'KMS key'],
  ['Ceph', 'remove', refusal(403, 'UserSuspended'), 'not-permitted', 'has blocked'],
  ['a throttle', 'put', refusal(429, 'TooManyRequests', 'Quota of requests'), 'unreachable', 'overloaded'],
  [
    'IONOS',
    'now',
    refusal(400, 'AuthorizationHeaderMalformed', "expecting 'de'"),
    'invalid-input',
    'region de.',
  ],
  [
    'AWS',
    'now',
    {
      ...refusal(301, 'PermanentRedirect', '', '<Endpoint>b.s3.example</Endpoint><Bucket>b</Bucket>'),
      headers: { 'x-amz-bucket-region': 'eu-west-1' },
    },
    'invalid-input',
    'the region eu-west-1 and the server s3.example',
  ],
] as const)(
  'a fault of a mock of %s is named as what it is: %s, %#',
  async (_name, call, answer, kind, text) => {
    const { store } = await storeOn({ before: () => answer });
    const calls = {
      put: () => store.put('a', []),
      get: () => store.get(object, 0, 1),
      setLock: () => store.setLock(object, 1),
      remove: () => store.remove(object),
      now: () => store.now(),
    };
    const { info } = await calls[call]().catch((error) => error);
    expect(info.kind).toBe(kind);
    expect(`${info.message} ${info.remedy}`).toContain(text);
  },
);

test('a mock that has the bucket in the name of its server has lost no object', async () => {
  const { store } = await storeOn({ habits: { isBucketInName: true } });
  await expect(store.now()).rejects.toThrow('in the name of the server');
});

test('a range that is ignored is no damage', async () => {
  const { store } = await storeOn(first({ status: 200, body: 'all data' }));
  expect(String(await store.get(object, 4, 8))).toBe('data');
});

test.each([
  ['the same content', 'data', 1, true, true],
  ['other content', 'junk', 1, true, false],
  ['the same content, for a key that may not read', 'data', 1, false, true],
  ['the same size an hour later, for such a key', 'junk', 60, false, false],
])('on a mock of SSE-KMS, a second version with %s', async (_name, content, minutes, mayRead, isEqual) => {
  const { mock, store } = await storeOn({
    ...mockProviders['Amazon S3 with SSE-KMS'],
    before: ({ kind }) => (kind === 'get' && !mayRead ? refusal(403, 'AccessDenied') : undefined),
  });
  await store.put('a', [Buffer.from('data')]);
  mock.options.now = () => Date.now() + minutes * 60_000;
  await store.put('a', [Buffer.from(content)]);
  const etags = new Set<string>();
  for await (const { etag } of store.list('')) etags.add(etag);
  expect(etags.size).toBe(isEqual ? 1 : 2);
});
