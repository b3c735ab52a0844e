import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { explained } from '../adapters/linux/libvirt/explained.ts';
import { type Host, nodeNameOf } from '../host.ts';

/**
 * Adds the name of a host to an error of its disks or its tools. A pass involves two hosts, and the words of
 * the kernel and of QEMU do not say whose disk is full. Errors that Minime has worded itself name their place
 * already, and are returned as they are. Pure.
 */
export function placedAt(name: string, error: unknown): unknown {
  const worded = explained(error);
  const info = toErrorInfo(worded);
  const isOfDisk = !(error instanceof MinimeError) && info.kind === 'storage';
  const isOfOwnTool = worded !== error && info.host === undefined;
  if (!isOfDisk && !isOfOwnTool) return worded;
  return new MinimeError({ ...info, host: name, message: `${name}: ${info.message}` }, { cause: error });
}

/** Does what `placedAt` does, for an error of this host. */
export const placedOn = async (host: Host, error: unknown): Promise<unknown> =>
  placedAt(await nodeNameOf(host), error);
