import { withTimeout } from '../../../../util/time.ts';
import type { Definition } from '../../../cluster/quorum-disk/format.ts';
import { rememberAutostart } from '../../../copies/rememberedAutostart.ts';
import { type Host } from '../../../host.ts';
import { ordinaryMemory } from '../../../ports/hypervisor.ts';
import { addWanted } from './changeWanted.ts';

/** How long `wantHere` waits. A quorum disk that does not answer must not hold up the VM. */
const waitMs = 5000;

/**
 * Enters a replicated VM in this host's run record, and remembers its autostart. Call this once a copy here
 * has become the VM, because the run record of its old host then no longer counts for it. Never rejects: if
 * the VM runs, the next sync enters it in the record anyway.
 */
export async function wantHere(host: Host, definition: Definition): Promise<void> {
  const { uuid, name, vcpus, autostart } = definition;
  const want = async (): Promise<void> => {
    await addWanted(host, [{ uuid, name, vcpus, memory: ordinaryMemory(definition), replicated: true }]);
    if (autostart) await rememberAutostart(host, uuid, name);
  };
  await withTimeout(want(), waitMs, { clock: host.clock }).catch((error: unknown) =>
    host.log.warn({ error, vm: name }, 'cannot record yet that a VM should run here'),
  );
}
