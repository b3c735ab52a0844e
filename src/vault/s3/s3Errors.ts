import type { IncomingHttpHeaders } from 'node:http';
import { asPathHint } from '../../contract/backups/bucketAddress.ts';
import type { Bucket } from '../../contract/backups/vault.ts';
import { type ErrorKind, MinimeError } from '../../contract/errors.ts';
import { serverReason } from '../../network/serverReason.ts';
import { clockRemedy } from '../objectStore.ts';

export interface S3Answer {
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer;
}

const fieldOf = ({ body }: S3Answer, name: string): string =>
  new RegExp(`<${name}>([^<]{1,500})<`).exec(body.toString('utf8', 0, 4096))?.[1] ?? '';

export const codeOf = (answer: S3Answer): string => fieldOf(answer, 'Code');

type Meaning = readonly [RegExp, ErrorKind, string, string];

const overloaded = ['unreachable', 'is overloaded, or has a fault', 'Try again later.'] as const;
const denied: Meaning = [
  /^40[13]/,
  'not-permitted',
  'refuses this access key',
  'Check the key, and give it the permissions that the dialog or "vmcl backup vault policy" shows.',
];
const elsewhere: Meaning = [
  /^3|AuthorizationHeaderMalformed|InvalidRegion|IllegalLocation/,
  'invalid-input',
  'is in another region, or has another address',
  'Enter the server and the region that the provider shows for this bucket.',
];
/** A server that has the bucket in its name takes the path of a listing for the key of an object. */
const inServerName: Meaning = [
  /^404 NoSuchKey .* LIST$/s,
  'invalid-input',
  'seems to have its name in the name of the server',
  'Enter the bucket after the server: https://SERVER/BUCKET/FOLDER.',
];

/**
 * By status, code, message and method. Sources: the list of error codes in the S3 API reference, and those of Ceph, MinIO, B2
 * and Storj. The first that matches counts. The kind `storage` means damage to whoever reads, so no limit may get it there.
 */
const meanings: readonly Meaning[] = [
  // With the status 200, the error came after the server had begun its answer.
  [/^(429|200 \w)|^\d+ SlowDown/, ...overloaded],
  [
    /BandwidthLimitExceeded|(Quota|cap exceeded|LimitExceeded|StorageFull|^507).* GET$/is,
    'not-permitted',
    'allows no more downloads',
    'Raise that cap at the provider.',
  ],
  [
    /transaction.* cap exceeded|(Quota|cap exceeded|LimitExceeded|StorageFull|^507).* LIST$/is,
    'not-permitted',
    'allows no more requests',
    'Raise that cap at the provider.',
  ],
  [
    /^507|Quota|StorageFull|cap exceeded|(Storage|Segments)LimitExceeded/i,
    'storage',
    'is full',
    'Raise its quota, or give it more room.',
  ],
  [
    /^\d+ (AccountProblem|AllAccessDisabled|UserSuspended|NotSignedUp|InvalidPayer) /,
    'not-permitted',
    'belongs to an account that the provider has blocked',
    'Log in at the provider, and look for an unpaid bill or a trial that has ended.',
  ],
  [
    /^4\d\d KMS\.|\bkms:/,
    'not-permitted',
    'cannot use the key with which the provider encrypts it',
    'Enable that KMS key, and allow the access key to use it.',
  ],
  [
    /^\d+ (ExpiredToken|InvalidToken|TokenRefreshRequired) /,
    'auth-failed',
    'takes the access key for a temporary one',
    'Create a permanent access key.',
  ],
  [/^501/, 'unsupported', 'lacks a function of S3', 'Choose another store.'],
  [/^(5|408)| (RequestTimeout|OperationAborted|BadDigest|IncompleteBody) /, ...overloaded],
  [/RequestTimeTooSkewed/, 'auth-failed', 'has another time than this host', clockRemedy],
  elsewhere,
  inServerName,
  [
    /InvalidAccessKeyId/,
    'auth-failed',
    'does not know the access key',
    'Check its ID, and that it was not deleted. On Backblaze, the master key does not work.',
  ],
  [
    /SignatureDoesNotMatch/,
    'auth-failed',
    'does not accept the secret key',
    'Check the secret key and the region.',
  ],
  [
    /NoSuchBucket|InvalidBucketName/,
    'not-found',
    'does not exist',
    'Check the name, or create the bucket, with object lock.',
  ],
  [/NoSuchKey|NoSuchVersion|^416/, 'storage', 'has lost an object', 'Run "vmcl backup vault check".'],
  [
    /InvalidObjectState/,
    'unsupported',
    'has moved an object to an archive',
    'Have the provider bring it back, and remove the lifecycle rule.',
  ],
  denied,
];
const unknown: Meaning = [
  /^/,
  'tool-failed',
  'gave an answer that Minime does not know',
  'Check that this is the address of its S3 service, not of its web page.',
];

const saidIn = (answer: S3Answer): string =>
  `${answer.status} ${codeOf(answer)} ${fieldOf(answer, 'Message')}`;

const meaningOf = (method: string, answer: S3Answer): Meaning =>
  meanings.find(([pattern]) => pattern.test(`${saidIn(answer)} ${method}`)) ?? unknown;

/** True if an S3 service says no to this change, by whatever code, and not because of a limit, the clock or the login. */
export const isPlainNo = (answer: S3Answer): boolean =>
  answer.status >= 400 &&
  answer.status < 500 &&
  codeOf(answer) !== '' &&
  [denied, unknown].includes(meaningOf('PUT', answer));

/** `request`: its method and key. A listing has the method LIST. */
export function s3Error({ address, accessKey }: Bucket, request: string, answer: S3Answer): MinimeError {
  const meaning = meaningOf(request.split(' ')[0] ?? '', answer);
  const [, kind, what, remedy] = meaning;
  const asked = request.startsWith('LIST') ? 'a listing' : request.trim();
  const better = meaning === inServerName ? asPathHint(address) : meaning === elsewhere && placeIn(answer);
  return new MinimeError({
    kind,
    message: `The bucket ${address} ${what}.`,
    cause: `It answered ${asked} with: ${serverReason(saidIn(answer), [accessKey]).replace(/\.$/, '')}.`,
    remedy: better || remedy,
  });
}

/** Where the answer says that the bucket is. It is only shown: a redirect must not take a signed request elsewhere. */
function placeIn(answer: S3Answer): string | undefined {
  const { 'x-amz-bucket-region': header, location = '' } = answer.headers;
  const expected = /expecting '([^']+)'/.exec(fieldOf(answer, 'Message').replace(/&(apos|#39);/g, "'"))?.[1];
  const region = [header, fieldOf(answer, 'Region'), expected].find((each) =>
    /^[\w-]{1,64}$/.test(String(each ?? '')),
  );
  const endpoint = fieldOf(answer, 'Endpoint') || (/^https?:\/\/([^/]+)/.exec(location)?.[1] ?? '');
  const bucket = `${fieldOf(answer, 'Bucket')}.`;
  const server = endpoint.startsWith(bucket) ? endpoint.slice(bucket.length) : endpoint;
  const named = [
    ...(region === undefined ? [] : [`the region ${String(region)}`]),
    ...(/^[\w.:-]{1,200}$/.test(server) ? [`the server ${server}`] : []),
  ];
  return named.length === 0
    ? undefined
    : `It names ${named.join(' and ')}. Enter that, if the provider shows it too.`;
}

export const cutOff = ({ address }: Bucket): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: `The bucket ${address} breaks off its answers.`,
    remedy: 'Try again later. If it stays so, look at any proxy on the way.',
  });
