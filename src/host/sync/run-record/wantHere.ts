import { withTimeout } from '../../../util/time.ts';
import { rememberAutostart } from '../../copies/rememberedAutostart.ts';
import { type Host } from '../../host.ts';
import { ordinaryMemory } from '../../ports/hypervisor.ts';
import type { Definition } from '../../quorum-disk/format.ts';
import { addWanted } from './changeWanted.ts';

/** The run record of its old host no longer counts for it. Never rejects: the next sync does the same for a VM that runs. */
export async function wantHere(host: Host, definition: Definition): Promise<void> {
  const { uuid, name, vcpus, autostart } = definition;
  const want = async (): Promise<void> => {
    await addWanted(host, [{ uuid, name, vcpus, memory: ordinaryMemory(definition), replicated: true }]);
    if (autostart) await rememberAutostart(host, uuid, name);
  };
  await withTimeout(want(), 5000, { clock: host.clock }).catch((error: unknown) =>
    host.log.warn({ error, vm: name }, 'cannot record yet that a VM should run here'),
  );
}
