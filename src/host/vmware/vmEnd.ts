/* How a VM on ESXi has ended: with its host's boot, by a shutdown, or by a crash. */
import { toErrorInfo } from '../../contract/errors.ts';
import { limits } from '../../contract/limits.ts';
import { isOn, parseVmx } from '../../vmware/vmx.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';

/** The time of a boot shifts a little with the host's clock. */
export const isSameBoot = (bootedAt: number, other: number): boolean => Math.abs(bootedAt - other) <= 30_000;

export const readUnlessLocked = (
  { reached }: { reached: Reached },
  { vmx }: { vmx: string },
): Promise<Buffer | undefined> =>
  reached.vmware.readFile(vmx, limits.vmxFile.value).catch((error: unknown) => {
    if (['busy', 'invalid-input'].includes(toErrorInfo(error).kind)) return undefined;
    throw error;
  });

export type Mark = 'clean' | 'unclean' | 'none';

/** What its `.vmx` says about how the VM has ended. */
export async function markOf(watch: { reached: Reached }, vm: { vmx: string }): Promise<Mark> {
  const bytes = await readUnlessLocked(watch, vm);
  return bytes === undefined ? 'none' : markIn(bytes);
}

/** A file that cannot be understood says nothing. */
export function markIn(bytes: Buffer): Mark {
  try {
    const vmx = parseVmx(bytes);
    return isOn(vmx, 'cleanShutdown') ? 'clean' : isOn(vmx, 'cleanShutdown', true) ? 'none' : 'unclean';
  } catch {
    return 'none';
  }
}
