import { DefinitionStore } from '../../cluster/quorum-disk/store.ts';
import type { Host } from '../../host.ts';
import { forgetAutostart } from '../../protection/sync/autostart.ts';
import { commit } from '../../store/homeState.ts';
import { isMissing } from '../../util/filesIfThere.ts';

/** Removes a VM from this host and its quorum disk. The caller must hold the sync lock. */
export async function dropDefinition(host: Host, uuid: string): Promise<void> {
  await host.hypervisor.undefine(uuid);
  await removeDefinition(host, uuid);
  await forgetAutostart(host, uuid);
}

/** Not left to the next sync: that one would treat the loss of many definitions at once as a fault. */
async function removeDefinition(host: Host, uuid: string): Promise<void> {
  try {
    await commit(host, {}, async (disk) => disk && (await new DefinitionStore(disk).remove(uuid)));
  } catch (error) {
    if (isMissing(error)) return;
    // The disk has failed, and the next sync removes it.
    host.log.info({ error, uuid }, 'cannot remove the definition of a stale VM');
  }
}
