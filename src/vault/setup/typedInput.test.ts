import { expect, test } from 'vitest';
import { regionIn, typedBucketAddress } from '../../contract/backups/bucketAddress.ts';
import { bucketSchema, fingerprintsIn } from '../../contract/backups/vault.ts';
import { bucketPolicy } from './bucketPolicy.ts';
import { providerAt, providers } from './providers.ts';

test.each([
  ['https://acme.s3.eu-west-1.amazonaws.com/f/', 'https://s3.eu-west-1.amazonaws.com/acme/f', 'eu-west-1'],
  ['a.b.s3.amazonaws.com', 'https://s3.amazonaws.com/a.b', undefined],
  ['<https://acme.fsn1.your-objectstorage.com>', 'https://fsn1.your-objectstorage.com/acme', 'fsn1'],
  ['s3.us-west-004.backblazeb2.com/acme', 'https://s3.us-west-004.backblazeb2.com/acme', 'us-west-004'],
  ['https://eu.s3.example.com/acme', 'https://eu.s3.example.com/acme', undefined],
  ['https://a.s3.amazonaws.com.example/b', 'https://a.s3.amazonaws.com.example/b', undefined],
])('the address %s is understood', (typed, address, region) => {
  expect([typedBucketAddress(typed), regionIn(address)]).toEqual([address, region]);
});

test.each([
  ['https://acme.fra1.example.com', 'https://fra1.example.com/acme'],
  ['s3://acme', 'names no server'],
  ['https://console.example/buckets/acme?tab=objects', 'web page'],
])('the refusal of %s says why', (address, why) => {
  expect(bucketSchema.shape.address.safeParse(address).error.issues[0].message).toContain(why);
});

const [one, other] = ['0123456789abcdef01234567', 'fedcba9876543210fedcba98'];

test.each(['\n', '\r\n> ', '=\r\n', '-\n', ' ', '\u00AD'])('a fingerprint may be wrapped with %j', (wrap) => {
  for (let at = 1; at < one.length; at++) {
    const text = `web in v: locked until 2027-01-01, ${one.slice(0, at)}${wrap}${one.slice(at)}\ndb in v: ${other}`;
    expect(fingerprintsIn(text)).toEqual([one, other]);
  }
});

test('the IDs of a mail and of a VM are no fingerprints', () => {
  const mail = `Message-ID: <${other}@example.com>\n--${other}\n6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e, ${one}`;
  expect(fingerprintsIn(mail)).toEqual([one]);
});

const retention = { days: 30, months: 0 };

test('the cap is left out on request, and where it would deny every extension', () => {
  expect(bucketPolicy('https://s3.example/b', retention)).toContain('Deny');
  expect(bucketPolicy('https://s3.example/b', retention, false)).not.toContain('Deny');
  expect(bucketPolicy('https://s3.gra.io.cloud.ovh.net/b', retention)).not.toMatch(/Deny|ObjectVersion/);
});

test('a key that watches may download only the lists of what copies need', () => {
  const { Statement } = JSON.parse(bucketPolicy('https://s3.example/b/f', 'watching'));
  expect(Statement.filter(({ Action }) => Action.includes('s3:GetObject'))).toEqual([
    {
      Effect: 'Allow',
      Action: ['s3:GetObject', 's3:GetObjectVersion'],
      Resource: 'arn:aws:s3:::b/f/data/*/needs.*',
    },
  ]);
});

test('the address that the dialog makes for a provider tells that provider and its region', () => {
  for (const provider of Object.values(providers).filter(({ server }) => server !== undefined)) {
    const { name, region } = provider.server;
    const address = `https://${name.replace('REGION', region)}/b`;
    expect([providerAt(address), regionIn(address)]).toEqual([provider, region]);
  }
});
