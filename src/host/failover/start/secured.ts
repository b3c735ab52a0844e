import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { coalesce } from '../../../util/queue.ts';
import type { DiskKey } from '../../cluster/quorum-disk/signedFile.ts';
import { DefinitionStore } from '../../cluster/quorum-disk/store.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { addWanted } from '../../protection/sync/run-record/changeWanted.ts';
import { sync } from '../../protection/sync/sync.ts';
import { commit } from '../../store/homeState.ts';
import { isOutdatedOnKvm } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { wantedOn } from '../../wanted/wanted.ts';
import { noteHome } from './noteHome.ts';

/*
 * This file answers the call `vm.secured`. After a failover or a migration has brought a VM here, the caller
 * asks whether the VM is secured: whether this host's quorum disk has all that the next failover would need.
 * The caller stays responsible for the VM until the answer is yes.
 */

type Answer = DispatchCallResult<'vm.secured'>;

/** The result of one sync and one query of the hypervisor, for all VMs. */
interface SyncedState {
  /** The name of this host. */
  self: string;
  /** The problems of the sync. */
  problems: readonly Finding[];
  /** The host's own quorum disk. Undefined if it is not mounted here. */
  disk: DiskKey | undefined;
  vms: readonly VmRecord[];
  /** UUIDs of the VMs that should run, according to the host's run record. */
  inRecord: ReadonlySet<string>;
}

/** A failover asks about each of its VMs, but one sync covers them all, so calls share it. */
const sharedSyncs = new WeakMap<Host, () => Promise<SyncedState | undefined>>();

/** Calls `syncAndRead`, and lets concurrent callers share a call. */
function sharedSyncAndRead(host: Host): Promise<SyncedState | undefined> {
  const shared = sharedSyncs.get(host) ?? coalesce(() => syncAndRead(host));
  sharedSyncs.set(host, shared);
  return shared();
}

/** Syncs, and reads the state afterwards. Undefined if this host belongs to no cluster. */
async function syncAndRead(host: Host): Promise<SyncedState | undefined> {
  const config = await host.config();
  if (config === undefined) return undefined;
  const { problems } = await sync(host);
  // A commit that changes nothing returns this host's own disk, and rejects if the disk's state does not
  // count yet. Such a state secures nothing.
  const disk = await commit(host, {}, async (own) => own);
  const vms = await host.hypervisor.vms();
  // Only the run record itself secures a VM, so the starts that `wantedOn` adds from the list are left out.
  const record = disk && (await wantedOn(host, disk)).record;
  return { self: config.nodeName, problems, disk, vms, inRecord: new Set(record?.vms.map((vm) => vm.uuid)) };
}

/**
 * Syncs, then checks whether this host can be made responsible for a VM. For that, its own quorum disk must
 * have the current definition and must record that the VM should run, and to which host it belongs.
 *
 * | in the run record | the VM is | result |
 * |---|---|---|
 * | yes | | secured |
 * | no | off, because its owner shut it down or the caller does not want it to run | secured |
 * | no | off for another reason: it crashed right after it arrived | added to the record, then secured |
 * | no | running | not yet: the disk could not be written |
 * | no | on a host that is shutting down | not secured: nothing is added to the record any more |
 */
export async function secured(
  host: Host,
  { uuid, wanted: isWantedByCaller, home: belongsTo }: DispatchCallParams<'vm.secured'>,
): Promise<Answer> {
  const no = (reason: string): Answer => ({ secured: false, reason });
  try {
    const state = await sharedSyncAndRead(host);
    if (state === undefined) return no('This host belongs to no cluster.');
    const { self, problems, disk, vms, inRecord } = state;
    if (disk === undefined) return no(`The quorum disk of ${self} is not mounted there.`);

    const vm = vms.find((each) => each.uuid === uuid);
    if (vm === undefined) return no(`${self} does not have this VM.`);
    if (isOutdatedOnKvm(await knownCopies(host), vm))
      return no(`${self} has only an outdated copy of this VM.`);
    const saved = await new DefinitionStore(disk).readIfThere(uuid);
    if (saved === undefined) return no(`The quorum disk of ${self} does not have this VM yet.`);
    if (saved.state !== 'good') return no(saved.cause);

    if (!inRecord.has(uuid)) {
      const notYet = `The run record of ${self} does not have this VM yet.`;
      if (await hasFlag(host, 'shutting-down')) return no(`${self} is shutting down.`);
      if (!isOff(vm.state)) return no(notYet);
      const { memory, vcpus } = vm.spec;
      // A VM is off `by-will` if its owner or an admin has shut it down.
      const shouldRun = isWantedByCaller && vm.off !== 'by-will';
      if (shouldRun) {
        const wasAdded = await addWanted(host, [{ uuid, name: vm.name, memory, vcpus }]);
        if (!wasAdded) return no(notYet);
      }
    }

    if (belongsTo !== undefined) await noteHome(host, { uuid, home: belongsTo });
    const syncError = problems.find(({ severity }) => severity === 'error');
    // After a sync without errors, the saved definition is recent enough even if its hash differs: a booting
    // VM keeps writing to its NVRAM, which changes the hash. After a sync with errors, the hashes must match.
    if (syncError === undefined || saved.definition.hash === vm.definitionHash) return { secured: true };
    return no(syncError.title);
  } catch (error) {
    // The disk is missing or full: a reason to retry later, not a defect.
    return no(toErrorInfo(error).message);
  }
}
