import { MinimeError } from '../../contract/errors.ts';
import type { VmwareHosts } from '../ports/vmware.ts';

function refuse(): never {
  throw new MinimeError({ kind: 'unsupported', message: 'This host cannot reach VMware hosts.' });
}

/** For a host that has no way to any. */
export const noVmware: VmwareHosts = {
  open: refuse,
  publicKey: refuse,
  reachesGateway: async () => refuse(),
  fence: async () => refuse(),
  powerStatus: async () => refuse(),
};
