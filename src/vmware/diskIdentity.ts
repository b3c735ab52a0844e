import { parseDescriptor } from './descriptor.ts';

/** Entries of a descriptor's disk database, by what follows `ddb.`, in small letters. */
export type DiskIdentity = ReadonlyMap<string, string>;

const geometry = ['cylinders', 'heads', 'sectors', 'biosCylinders', 'biosHeads', 'biosSectors'];

/** The entries that a guest sees, with their valid values. The others describe the file, or the Tools. */
const seenByGuest: readonly (readonly [key: string, valid: RegExp])[] = [
  ['uuid', /^(?:[\da-f]{2}[ -]){15}[\da-f]{2}$/i],
  ['adapterType', /^(?:ide|buslogic|lsilogic|legacyESX)$/],
  ...geometry.map((key) => [`geometry.${key}`, /^[1-9]\d{0,9}$/] as const),
];

/** The text of `ddb.uuid`, from that or from the form of the API. Undefined if it is no UUID. */
export function ddbUuid(uuid: string | undefined): string | undefined {
  const digits = uuid?.replace(/[\s-]/g, '') ?? '';
  if (!/^[\da-f]{32}$/i.test(digits)) return undefined;
  return [digits.slice(0, 16), digits.slice(16)].map((half) => half.replace(/..(?!$)/g, '$& ')).join('-');
}

/** Empty if there is no descriptor, or it cannot be read. */
export function identityIn(descriptor: Uint8Array | undefined): DiskIdentity {
  try {
    return descriptor === undefined ? new Map() : parseDescriptor(descriptor).ddb;
  } catch {
    return new Map();
  }
}

/** The descriptor of a new disk, changed so that a guest takes it for the disk that had this identity. */
export function withIdentity(descriptor: string, identity: DiskIdentity): string {
  let lines = descriptor.trimEnd().split('\n');
  for (const [key, valid] of seenByGuest) {
    const value = identity.get(key.toLowerCase()) ?? '';
    if (!valid.test(value)) continue;
    lines = lines.filter(
      (line) => line.split('=', 1)[0]?.trim().toLowerCase() !== `ddb.${key.toLowerCase()}`,
    );
    lines.push(`ddb.${key} = "${value}"`);
  }
  return `${lines.join('\n')}\n`;
}
