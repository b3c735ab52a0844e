import { MinimeError } from '../../../contract/errors.ts';
import type { Runner } from '../../ports/runner.ts';
import type { VmwareHosts } from '../../ports/vmware.ts';
import { publicKeyOf } from './credentials.ts';

/** Loads each part when it is first used: most hosts look after no ESXi. */
export const esxiHosts = (runner: Runner): VmwareHosts => ({
  open: () => {
    throw new MinimeError({ kind: 'unsupported', message: 'This host cannot reach VMware hosts.' });
  },
  publicKey: publicKeyOf,
  reachesGateway: async () => (await import('./gateway.ts')).reachesGateway(runner),
  fence: async (board, signal) => (await import('./board.ts')).fence(runner, board, signal),
  powerStatus: async (board) => (await import('./board.ts')).powerStatus(runner, board),
});
