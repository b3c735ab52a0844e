import { createHmac, createPrivateKey, getFips } from 'node:crypto';
import { formatMachinePlace, type MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { ecdsaKeyFrom, type SshKey } from '../../../adapters/linux/ssh/ecdsaKey.ts';
import { isFipsMode } from '../../../adapters/linux/ssh/fips.ts';

/** The bytes that precede the 32 bytes of an Ed25519 key in PKCS#8 (RFC 8410). */
const pkcs8Head = Buffer.from('302e020100300506032b657004220420', 'hex');
const type = 'ssh-ed25519';

/**
 * The keys with which the hosts of a cluster log in to the machine of one repository. Each host derives them
 * from the cluster's shared secret, so hosts added later have them too. They are never on a disk: `reachOverSsh.ts`
 * writes them to memory until ssh has logged in. Each place has its own keys, because sshd allows one folder per
 * key.
 *
 * Machines that earlier releases set up know only the Ed25519 key. ECDSA is for FIPS mode on either side, in which
 * OpenSSL may refuse even to derive the other. The key that suits this host comes first.
 */
export function sshKeysOf(
  secret: Buffer,
  place: MachinePlace,
  isFips = isFipsMode() || getFips() === 1,
): [SshKey, ...SshKey[]] {
  const { hostKey: _, ...where } = place;
  const seed = (use: string): Buffer =>
    createHmac('sha256', secret)
      .update(`${use}\n${formatMachinePlace(where)}`)
      .digest();
  const ecdsa = ecdsaKeyFrom(seed('minime backup ssh ecdsa'));
  try {
    const ed25519 = ed25519KeyFrom(seed('minime backup ssh'));
    return isFips ? [ecdsa, ed25519] : [ed25519, ecdsa];
  } catch (error) {
    if (isFips) return [ecdsa];
    throw error;
  }
}

export function publicKeysOf(
  secret: Buffer,
  place: MachinePlace,
): { publicKey: string; otherKeys: string[] } {
  const [first, ...others] = sshKeysOf(secret, place);
  return { publicKey: first.publicKey, otherKeys: others.map(({ publicKey }) => publicKey) };
}

function ed25519KeyFrom(seed: Buffer): SshKey {
  const key = createPrivateKey({ key: Buffer.concat([pkcs8Head, seed]), format: 'der', type: 'pkcs8' });
  const publicBytes = Buffer.from(key.export({ format: 'jwk' }).x ?? '', 'base64url');
  const publicBlob = Buffer.concat([field(type), field(publicBytes)]);
  return {
    publicKey: `${type} ${publicBlob.toString('base64')}`,
    privateKey: openSshFile(publicBlob, Buffer.concat([seed, publicBytes])),
  };
}

/**
 * OpenSSH's own format, unencrypted (PROTOCOL.key): the only one in which older versions read Ed25519 keys.
 */
function openSshFile(publicBlob: Buffer, secret: Buffer): string {
  // Begins with two equal numbers that serve to check decryption; then the key and an empty comment.
  const content = Buffer.concat([Buffer.alloc(8), publicBlob, field(secret), field('')]);
  const padding = Buffer.from(
    Array.from({ length: (8 - (content.length % 8)) % 8 }, (_, index) => index + 1),
  );
  const blob = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    ...[field('none'), field('none'), field('')],
    Buffer.from([0, 0, 0, 1]),
    field(publicBlob),
    field(Buffer.concat([content, padding])),
  ]);
  const lines = blob.toString('base64').match(/.{1,70}/g) ?? [];
  return ['-----BEGIN OPENSSH PRIVATE KEY-----', ...lines, '-----END OPENSSH PRIVATE KEY-----', ''].join(
    '\n',
  );
}

/** A `string` of RFC 4251: the length in four bytes, then the content. */
function field(content: Buffer | string): Buffer {
  const bytes = Buffer.from(content);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
