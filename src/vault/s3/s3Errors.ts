import type { IncomingHttpHeaders } from 'node:http';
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

/** By status, code and message. Source: the list of error codes in the S3 API reference. The first that matches counts. */
const meanings: readonly [RegExp, ErrorKind, string, string][] = [
  [
    /(Quota|cap exceeded).* GET$/is,
    'not-permitted',
    'allows no more downloads',
    'Raise that cap at the provider.',
  ],
  [/^507|Quota|StorageFull|cap exceeded/i, 'storage', 'is full', 'Raise its quota, or give it more room.'],
  [/^501/, 'unsupported', 'lacks a function of S3', 'Choose another store.'],
  [
    /^(5|408|429)| (RequestTimeout|OperationAborted|BadDigest|IncompleteBody) /,
    'unreachable',
    'is overloaded, or has a fault',
    'Try again later.',
  ],
  [/RequestTimeTooSkewed/, 'auth-failed', 'has another time than this host', clockRemedy],
  [
    /^3|AuthorizationHeaderMalformed|InvalidRegion|IllegalLocation/,
    'invalid-input',
    'is in another region, or has another address',
    'Enter the server and the region that the provider shows for this bucket.',
  ],
  [
    /InvalidAccessKeyId/,
    'auth-failed',
    'does not know the access key',
    'Check its ID, and that it was not deleted.',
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
  [
    /^40[13]/,
    'not-permitted',
    'refuses this access key',
    'Check the key, and give it the permissions that the dialog or "vmcl backup vault policy" shows.',
  ],
];
const unknown = [
  /^/,
  'tool-failed',
  'gave an answer that Minime does not know',
  'Check that this is the address of its S3 service, not of its web page.',
] as const;

/** `request`: its method and key. */
export function s3Error({ address, accessKey }: Bucket, request: string, answer: S3Answer): MinimeError {
  const said = `${answer.status} ${codeOf(answer)} ${fieldOf(answer, 'Message')}`;
  const [, kind, what, remedy] =
    meanings.find(([pattern]) => pattern.test(`${said} ${request.split(' ')[0]}`)) ?? unknown;
  return new MinimeError({
    kind,
    message: `The bucket ${address} ${what}.`,
    cause: `It answered ${request.trim()} with: ${serverReason(said, [accessKey]).replace(/\.$/, '')}.`,
    remedy,
  });
}
