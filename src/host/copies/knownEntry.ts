import type { CopyEntry } from '../../contract/vm/copies.ts';
import type { Host } from '../host.ts';
import type { NamedVm } from '../store/register/entry.ts';
import { ownRecord } from '../store/register/entryFiles.ts';
import { readEntry } from '../store/register/register.ts';

/**
 * Returns this host's own entry of a VM, for a guard that should not wait for other hosts. Unlike
 * `knownCopies`, it does not mistake an unreadable entry for none: it then asks the other hosts, and rejects
 * as `readEntry` does.
 */
export async function knownEntry(host: Host, vm: NamedVm): Promise<CopyEntry | undefined> {
  const own = await ownRecord(host).catch((error: unknown) => {
    host.log.warn({ error }, 'cannot read the record of copies; asking the other hosts');
    return undefined;
  });
  if (own === undefined || own.unreadable.has(vm.uuid)) return await readEntry(host, vm);
  return own.entries.get(vm.uuid);
}
