import { createECDH, createHmac, createPrivateKey } from 'node:crypto';
import { ownPrefix, type VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareLogin } from '../../../ports/vmware.ts';

export interface Account {
  user: string;
  role: string;
  password: string;
}

const derived = ({ clusterId, clusterKey }: VmwareLogin, use: string): Buffer =>
  createHmac('sha256', clusterKey).update(`minime vmware\n${clusterId}\n${use}`).digest();

/** ESXi refuses Ed25519. */
const type = 'ecdsa-sha2-nistp256';

function keyPair(login: VmwareLogin): { secret: Buffer; point: Buffer } {
  const secret = derived(login, 'ssh');
  // Keeps it below the order of the curve.
  secret.writeUInt8(secret.readUInt8(0) & 0x7f);
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  return { secret, point: curve.getPublicKey() };
}

/** As in `authorized_keys`. */
export function publicKeyOf(login: VmwareLogin): string {
  const fields = [Buffer.from(type), Buffer.from('nistp256'), keyPair(login).point];
  const blob = Buffer.concat(fields.flatMap((field) => [Buffer.from([0, 0, 0, field.length]), field]));
  return `${type} ${blob.toString('base64')} ${ownPrefix(login.clusterId)}key`;
}

export function privateKeyOf(login: VmwareLogin): string {
  const { secret, point } = keyPair(login);
  const [d, x, y] = [secret, point.subarray(1, 33), point.subarray(33)].map((part) =>
    part.toString('base64url'),
  );
  return createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', d, x, y } as never })
    .export({ format: 'pem', type: 'sec1' })
    .toString();
}

/** The password goes by the host key: a host that is renamed or gets another address keeps it. */
export function accountOf(login: VmwareLogin, { hostKey }: Pick<VmwareAddress, 'hostKey'>): Account {
  const prefix = ownPrefix(login.clusterId).toLowerCase();
  const random = derived(login, `api\n${hostKey}`).toString('base64url').slice(0, 28);
  // ESXi wants three classes of characters, and counts neither a leading capital nor a last digit.
  return { user: `${prefix}api`, role: `${prefix}role`, password: `m7Q_${random}` };
}
