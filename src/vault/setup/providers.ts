// What the dialog, the command line and the reference say about providers. The facts are from their manuals and their source
// code. Only MinIO and Ceph were tried, and whatever has no source says "unsure".

export interface Provider {
  name: string;
  /** The name of its server with REGION in it, and a region as an example. Without it, the admin enters the address. */
  server?: { name: string; region: string };
  /** Recognises it by the name of the server. */
  domain?: RegExp;
  /** Whether it has object lock. */
  locks: string;
  /** Which kind of key to make. */
  key: string;
  /** `capped`, `uncapped`: it takes the policy, with or without the rule against long locks. `none`: it takes none of this form. */
  policy: 'capped' | 'uncapped' | 'none';
  /** Actions that its policies do not know. */
  lacks?: readonly string[];
  /** Whether the policy keeps an intruder from locking junk for years. */
  cap: 'yes' | 'no' | 'unsure' | 'no locks';
  billed: string;
  isTried?: true;
}

const user = 'Make a user with the policy, and an access key for it.';
const ownServer = 'Nothing: it is your own server.';
const unsure = 'Unsure: see its price list.';

const table = {
  aws: {
    name: 'Amazon S3',
    server: { name: 's3.REGION.amazonaws.com', region: 'eu-central-1' },
    domain: /\.amazonaws\.com$/,
    locks: 'Yes.',
    key: user,
    policy: 'capped',
    cap: 'yes',
    billed: 'Storage, requests and downloads. Unsure: about $90 for each TB that is restored.',
  },
  b2: {
    name: 'Backblaze B2',
    server: { name: 's3.REGION.backblazeb2.com', region: 'eu-central-003' },
    domain: /\.backblazeb2\.com$/,
    locks: 'Yes.',
    key: 'Make an application key for this bucket with the program b2, since the web page cannot choose rights. The master key does not work. To watch, it needs listFiles, readFiles and readFileRetentions; to copy, also writeFiles, deleteFiles and writeFileRetentions.',
    policy: 'none',
    cap: 'no',
    billed:
      'Storage, listings and read requests. Unsure: downloads are free up to three times what is stored.',
  },
  wasabi: {
    name: 'Wasabi',
    server: { name: 's3.REGION.wasabisys.com', region: 'eu-central-1' },
    domain: /\.wasabisys\.com$/,
    locks: 'Yes.',
    key: user,
    policy: 'capped',
    cap: 'unsure',
    billed:
      'Storage, for at least 90 days, or 30 if prepaid. It may limit an account that downloads more in a month than it stores.',
  },
  hetzner: {
    name: 'Hetzner Object Storage',
    server: { name: 'REGION.your-objectstorage.com', region: 'fsn1' },
    domain: /\.your-objectstorage\.com$/,
    locks: 'Yes.',
    key: 'A key opens all buckets of its project, so give the vault a project of its own. A key that only watches needs a bucket policy.',
    policy: 'none',
    cap: 'no',
    billed: unsure,
  },
  ovh: {
    name: 'OVHcloud',
    server: { name: 's3.REGION.io.cloud.ovh.net', region: 'gra' },
    domain: /\.cloud\.ovh\.(net|us)$/,
    locks: 'Yes.',
    key: `${user} That user must not own the bucket, since an owner may do all that is not denied.`,
    policy: 'uncapped',
    lacks: ['GetObjectVersion', 'DeleteObjectVersion'],
    cap: 'no',
    billed: unsure,
  },
  scaleway: {
    name: 'Scaleway',
    server: { name: 's3.REGION.scw.cloud', region: 'fr-par' },
    domain: /\.scw\.cloud$/,
    locks: 'Yes.',
    key: 'Its bucket policies have a form of their own. Allow the key to list, read, write and delete objects and their versions, and to read and set their retention.',
    policy: 'none',
    cap: 'no',
    billed: unsure,
  },
  ionos: {
    name: 'IONOS',
    domain: /\.ionoscloud\.com$/,
    locks: 'Only if the bucket is created with it.',
    key: 'Attach the policy to the bucket, with a Principal. The region of s3.eu-central-1 is "de".',
    policy: 'capped',
    cap: 'unsure',
    billed: unsure,
  },
  idrive: {
    name: 'IDrive e2',
    domain: /\.idrivee2(-\d+)?\.com$/,
    locks: 'Only if the bucket is created with it.',
    key: 'Each account has its own server name. Limit the key to this bucket. Unsure whether it takes policies.',
    policy: 'none',
    cap: 'unsure',
    billed: unsure,
  },
  storj: {
    name: 'Storj',
    domain: /\.storjshare\.io$/,
    locks: 'Yes.',
    key: 'Make S3 credentials for this bucket, with the rights for object lock. Unsure: it has no policies.',
    policy: 'none',
    cap: 'unsure',
    billed: 'A project has limits on storage, segments and downloads. Unsure what each costs.',
  },
  synology: {
    name: 'Synology C2',
    domain: /\.synologyc2\.net$/,
    locks: 'Unsure.',
    key: 'Limit the key to this bucket. Unsure whether it takes policies.',
    policy: 'none',
    cap: 'unsure',
    billed: unsure,
  },
  r2: {
    name: 'Cloudflare R2',
    domain: /\.r2\.cloudflarestorage\.com$/,
    locks: 'No: the hosts can delete the copies.',
    key: 'It has no policies. Limit the key to this bucket.',
    policy: 'none',
    cap: 'no locks',
    billed: unsure,
  },
  minio: {
    name: 'MinIO',
    locks: 'Yes.',
    key: user,
    policy: 'capped',
    cap: 'no',
    billed: ownServer,
    isTried: true,
  },
  ceph: {
    name: 'Ceph',
    locks: 'Yes.',
    key: 'Make a user that does not own the bucket. Attach the policy to the bucket, with that user as its Principal.',
    policy: 'capped',
    cap: 'no',
    billed: ownServer,
    isTried: true,
  },
  garage: {
    name: 'Garage',
    locks: 'No: the hosts can delete the copies.',
    key: 'It has no policies. Allow the key to read and write this bucket.',
    policy: 'none',
    cap: 'no locks',
    billed: ownServer,
  },
  versity: {
    name: 'Versity Gateway',
    locks: 'Its versions of 2026 let a lock be shortened, so the vault counts as not locked.',
    key: 'Limit the key to this bucket. Unsure whether it takes the policy.',
    policy: 'capped',
    cap: 'unsure',
    billed: ownServer,
  },
} satisfies Record<string, Provider>;

export type ProviderId = keyof typeof table;
export const providers: Readonly<Record<ProviderId, Provider>> = table;

export const providerNamed = (id: string): Provider | undefined =>
  Object.entries(providers).find(([each]) => each === id)?.[1];

export function providerAt(address: string): Provider | undefined {
  const server = /^(?:https?:\/\/)?([^/:]+)/i.exec(address.trim())?.[1]?.toLowerCase() ?? '';
  return Object.values(providers).find(({ domain }) => domain?.test(server) === true);
}

const junk = 'an intruder can lock junk for years. Set a quota or a spending limit.';
const capTexts: Record<Provider['cap'], string> = {
  yes: 'The policy forbids locks beyond your retention.',
  no: `Nothing caps its locks, so ${junk}`,
  unsure: `It is unsure whether its locks can be capped. If not, ${junk}`,
  'no locks': '',
};

/** What an admin must know to make a key there. `isCapped`: the policy in use has the rule against long locks. */
export function providerFacts(
  provider: Provider | undefined,
  isCapped = true,
): Record<'key' | 'cap' | 'source', string> {
  const cap = provider?.cap ?? 'unsure';
  return {
    key: provider?.key ?? `${user} If you attach the policy to the bucket instead, add a Principal.`,
    cap: capTexts[isCapped || cap === 'no locks' ? cap : 'no'],
    source:
      provider === undefined || provider.isTried
        ? ''
        : `Minime has not been tried with ${provider.name}. These facts are from its documents.`,
  };
}
