import { type Stored } from '../../cluster/quorum-disk/store.ts';
import { rememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { decideSync, type SyncDecision, type SyncView } from './decide.ts';
import { runningElsewhere } from './runningElsewhere.ts';

/**
 * Collects what `decideSync` needs to know, and returns which definitions to write and to remove.
 * `missingSince` says when earlier syncs first missed each VM whose definition is still kept.
 */
export async function planSync(
  host: Host,
  vms: readonly VmRecord[],
  stored: readonly Stored[],
  missingSince: Record<string, number>,
): Promise<SyncDecision> {
  const listed = new Set(vms.map(({ uuid }) => uuid));
  // A VM is hidden if libvirt does not list it although its definition is on this host.
  const hidden = new Set<string>();
  for (const { uuid } of stored) {
    if (!listed.has(uuid) && (await host.hypervisor.hasHiddenDefinition(uuid))) hidden.add(uuid);
  }
  const remembered = await rememberedAutostart(host).catch(() => undefined);
  const view: SyncView = {
    ...comparableVersions(vms, stored, remembered),
    hidden,
    elsewhere: new Set<string>(),
    missingSince,
    now: host.clock.now(),
  };
  const decision = decideSync(view);
  if (decision.keepMany.length === 0) return decision;
  // Most VMs have disappeared at once. They may have moved away while the quorum disk was not mounted, so
  // that no move was recorded. So we ask the other hosts what they run, and decide again.
  return decideSync({ ...view, elsewhere: await runningElsewhere(host) });
}

/**
 * Describes the VMs and their saved definitions for `decideSync`, which compares them by `hash`. Autostart is
 * saved with a definition but is not part of its hash, so it is appended here.
 *
 * `remembered` has the VMs whose autostart Minime has taken over. It is undefined if it cannot be read, and
 * then autostart is left out of the comparison.
 */
function comparableVersions(
  vms: readonly VmRecord[],
  stored: readonly Stored[],
  remembered: ReadonlyMap<string, string> | undefined,
): Pick<SyncView, 'present' | 'stored'> {
  const versionOf = ({ hash, autostart }: { hash: string; autostart: boolean }): string =>
    remembered === undefined ? hash : `${hash} ${autostart}`;
  return {
    present: vms.map((vm) => {
      const autostart = vm.autostart || remembered?.has(vm.uuid) === true;
      const hash =
        vm.unreadable === undefined ? versionOf({ hash: vm.definitionHash, autostart }) : undefined;
      return { uuid: vm.uuid, hash, persistent: vm.persistent };
    }),
    stored: stored.map((each) =>
      each.state === 'good'
        ? { uuid: each.uuid, state: each.state, hash: versionOf(each.definition) }
        : { uuid: each.uuid, state: each.state },
    ),
  };
}
