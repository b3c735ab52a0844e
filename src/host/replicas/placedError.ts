import { MinimeError, toErrorInfo } from '../../contract/errors.ts';
import { explained } from '../adapters/linux/libvirt/explained.ts';
import { type Host, nodeNameOf } from '../host.ts';

/**
 * Adds the name of this host to an error of its disks or its tools. A pass involves two hosts, and the words
 * of the kernel and of QEMU do not say whose disk is full. Errors that Minime has worded itself name their
 * place already, and are returned as they are.
 */
export async function placedOn(host: Host, error: unknown): Promise<unknown> {
  const worded = explained(error);
  const info = toErrorInfo(worded);
  const isOfDisk = !(error instanceof MinimeError) && info.kind === 'storage';
  const isOfOwnTool = worded !== error && info.host === undefined;
  if (!isOfDisk && !isOfOwnTool) return worded;
  const self = await nodeNameOf(host);
  return new MinimeError({ ...info, host: self, message: `${self}: ${info.message}` }, { cause: error });
}
