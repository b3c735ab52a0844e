import { createECDH, createPrivateKey } from 'node:crypto';

export interface SshKey {
  /** As `ssh` reads it from a file. */
  privateKey: string;
  /** As in `authorized_keys`: type and key. */
  publicKey: string;
}

const type = 'ecdsa-sha2-nistp256';

/** The same 32 secret bytes always give the same key. */
export function ecdsaKeyFrom(seed: Buffer): SshKey {
  const secret = Buffer.from(seed);
  // Keeps it below the order of the curve.
  secret.writeUInt8(secret.readUInt8(0) & 0x7f);
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  const point = curve.getPublicKey();
  const fields = [Buffer.from(type), Buffer.from('nistp256'), point];
  const blob = Buffer.concat(fields.flatMap((field) => [Buffer.from([0, 0, 0, field.length]), field]));
  const [d, x, y] = [secret, point.subarray(1, 33), point.subarray(33)].map((part) =>
    part.toString('base64url'),
  );
  const key = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', d, x, y } as never });
  return {
    publicKey: `${type} ${blob.toString('base64')}`,
    privateKey: key.export({ format: 'pem', type: 'sec1' }).toString(),
  };
}
