import { createHmac } from 'node:crypto';
import { ownPrefix, type VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareLogin } from '../../../ports/vmware.ts';
import { ecdsaKeyFrom } from '../../linux/ssh/ecdsaKey.ts';

export interface Account {
  user: string;
  role: string;
  password: string;
}

const derived = ({ clusterId, clusterKey }: VmwareLogin, use: string): Buffer =>
  createHmac('sha256', clusterKey).update(`minime vmware\n${clusterId}\n${use}`).digest();

/** As in `authorized_keys`. ESXi refuses Ed25519. */
export const publicKeyOf = (login: VmwareLogin): string =>
  `${ecdsaKeyFrom(derived(login, 'ssh')).publicKey} ${ownPrefix(login.clusterId)}key`;

export const privateKeyOf = (login: VmwareLogin): string => ecdsaKeyFrom(derived(login, 'ssh')).privateKey;

/** The password goes by the host key: a host that is renamed or gets another address keeps it. */
export function accountOf(login: VmwareLogin, { hostKey }: Pick<VmwareAddress, 'hostKey'>): Account {
  const prefix = ownPrefix(login.clusterId).toLowerCase();
  const random = derived(login, `api\n${hostKey}`).toString('base64url').slice(0, 28);
  // ESXi wants three classes of characters, and counts neither a leading capital nor a last digit.
  return { user: `${prefix}api`, role: `${prefix}role`, password: `m7Q_${random}` };
}
