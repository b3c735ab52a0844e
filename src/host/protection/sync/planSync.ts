import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { SyncReport } from '../../../contract/host-api/hostState.ts';
import { type HostConfig, isAlone } from '../../../contract/host-api/manifest.ts';
import { isTied } from '../../../contract/host-api/protection.ts';
import { NewerError } from '../../../contract/stored/stored.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { changeMoved, type MovedVm, movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import type { RunRecord } from '../../cluster/quorum-disk/runRecord.ts';
import type { DiskKey, WritableDisk } from '../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore, type Stored } from '../../cluster/quorum-disk/store.ts';
import { markSynced, readRecord, writeRecord } from '../../cluster/quorum-disk/syncMark.ts';
import { withSyncShown } from '../../cluster/run-files/syncProgress.ts';
import { rememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { commit } from '../../store/homeState.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { UncountedError } from '../../store/voters.ts';
import { findingOf } from '../../util/findingOf.ts';
import { wantedOn } from '../../wanted/wanted.ts';
import { judgePortability } from '../portability/findings.ts';
import { PortabilityReader, publishFacts } from '../portability/reader.ts';
import { keptAutostart, replaceAutostart } from './autostart.ts';
import { decideSync, type SyncDecision, type SyncView } from './decide.ts';
import {
  autostartNotTakenOver,
  diskWasOld,
  keptHidden,
  keptMany,
  notHere,
  notRead,
  writeFailure,
} from './findings.ts';
import { noteLateMoves } from './lateMoves.ts';
import { goneGuests, madeHereSinceMove, splitMoved } from './moved.ts';
import { noteGuests } from './noteGuests.ts';
import { ownDefinition, withKnownStorage } from './ownDefinition.ts';
import { noteDisk } from './run-record/noteDisk.ts';
import { noteRunning } from './run-record/noteRunning.ts';
import { noteOwnProcesses, noteOwnVms, type Synced } from './run-record/ownList.ts';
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
