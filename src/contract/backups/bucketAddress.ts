// Minime addresses a bucket as `https://SERVER/BUCKET[/FOLDER]`. Providers show it in other ways too.

/** Servers that take a bucket before their name as well as after it. The group is the region, where the name has it. */
const servers = [
  /s3(?:\.dualstack)?[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.amazonaws\.com(?:\.cn)?/,
  /s3\.amazonaws\.com/,
  /s3\.([\w-]+)\.backblazeb2\.com/,
  /s3(?:\.([\w-]+))?\.wasabisys\.com/,
  /([a-z]+\d+)\.your-objectstorage\.com/,
  /s3\.([\w-]+)\.(?:io|perf)\.cloud\.ovh\.(?:net|us)/,
  /s3\.([\w-]+)\.scw\.cloud/,
  /s3[.-][\w-]+\.ionoscloud\.com/,
  /gateway\.(?:\w+\.)?storjshare\.io/,
  /[0-9a-f]{32}\.(?:eu\.)?r2\.cloudflarestorage\.com/,
  /[a-z]{3}\d\.digitaloceanspaces\.com/,
].map(({ source }) => new RegExp(`^(https?://)(?:([\\w.-]+)\\.)?(${source})(?=/|$)`, 'i'));

const knownServer = (address: string): RegExpExecArray | undefined =>
  servers.map((server) => server.exec(address)).find((found) => found !== null) ?? undefined;

/** The address of a bucket as Minime needs it. What is not certain stays as it was typed. */
export function typedBucketAddress(typed: string): string {
  const bare = typed
    .replace(/\p{Cf}/gu, '')
    .trim()
    .replace(/^["'<\u201c\u201e](.*)["'>\u201d\u201c]$/, '$1');
  const withScheme = /^[\w-]+(\.[\w-]+)+(:\d+)?(\/|$)/.test(bare) ? `https://${bare}` : bare;
  const [whole, scheme = '', bucket, server = ''] = knownServer(withScheme) ?? [];
  const address =
    whole === undefined || bucket === undefined
      ? withScheme
      : `${scheme}${server}/${bucket}${withScheme.slice(whole.length)}`;
  return address.replace(/(?<=[^/:])\/+$/, '');
}

/** The region, if the name of a provider's server tells it. */
export const regionIn = (address: string): string | undefined => knownServer(address)?.[4]?.toLowerCase();

/** What to enter if the first part of the server's name is the bucket. */
export function asPathHint(address: string): string | undefined {
  const [, scheme, bucket, server, path = ''] =
    /^(https?:\/\/)([\w-]+)\.((?:[\w-]+\.)+[a-z][\w-]*(?::\d+)?)(\/.*)?$/i.exec(address) ?? [];
  return bucket === undefined || /^s3\b/i.test(bucket)
    ? undefined
    : `If ${bucket} is the bucket, enter it after the server: ${scheme}${server}/${bucket}${path}`;
}

/** Why this is no address of a bucket. */
export function addressProblem(address: string): string {
  const form = 'Enter it like https://s3.example.com/BUCKET, or with a folder after the bucket.';
  if (/^(s3:\/\/|arn:)/i.test(address)) return `This names no server. ${form}`;
  if (/^https?:\/\/[^/]*@/i.test(address)) return `The access key does not belong in the address. ${form}`;
  if (/[?#]/.test(address)) return `This seems to be a web page, not the S3 service. ${form}`;
  if (/^https?:\/\/[^/]+$/i.test(address))
    return `No bucket follows the server. ${asPathHint(address) ?? form}`;
  return form;
}
