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
import { type SyncDecision } from './decide.ts';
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
import { planSync } from './planSync.ts';
import { noteDisk } from './run-record/noteDisk.ts';
import { noteRunning } from './run-record/noteRunning.ts';
import { noteOwnProcesses, noteOwnVms, type Synced } from './run-record/ownList.ts';

/*
 * A sync saves on this host's quorum disk what another host needs to restart this host's VMs: their
 * definitions, and the run record. The agent syncs regularly and after every change of a VM. A handover syncs
 * too, before it leaves a VM to this host.
 *
 * `sync` takes the lock and stores the report. `SyncRun` does the work, and its `#syncDisk` lists the steps.
 */

/**
 * A host that has just booted, or is starting all its VMs, may be too busy to answer once. A sync that
 * times out is repeated once after this pause, and only a second timeout is reported.
 */
const retryMs = 5000;

/**
 * Brings the definitions on this host's quorum disk up to date. What changes meanwhile is saved by the next
 * sync, which the agent begins after every change of a VM. Problems with single VMs are in the report
 * and do not affect the others. Rejects with `not-found` if this host belongs to no cluster, and with `busy`
 * if another sync takes too long.
 */
export async function sync(host: Host): Promise<SyncReport> {
  const config = await host.config();
  if (config === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: 'This host belongs to no cluster of Minime: there is nothing to sync to.',
      remedy: 'Deploy a cluster from the console.',
    });
  }
  const work = async (): Promise<SyncReport> => {
    const missingSince = (await readRecord(host.paths.run))?.missingSince ?? {};
    const run = new SyncRun(host, config, missingSince);
    const report = await run.run();
    // The definitions are saved by now, so the sync does not fail if the system disk has no room for the
    // report.
    await writeRecord(host.paths.run, { report, missingSince: run.missingSince }).catch((error: unknown) =>
      host.log.error({ error }, 'cannot record the result of the sync'),
    );
    return report;
  };
  return await host.exclusively('sync', () => withSyncShown(host, work));
}

/** One sync. It holds what the steps have found so far, from which `run` makes the report. */
class SyncRun {
  readonly #host: Host;
  readonly #config: HostConfig;
  /** The problems for the report, by ID and subject. */
  readonly #problems = new Map<string, Finding>();
  // These three count definitions, for the report.
  #written = 0;
  #removed = 0;
  #unchanged = 0;
  /** True once the sync has come as far as taking over libvirt's autostart. */
  #hasReachedAutostart = false;
  /**
   * The stamp of the run record, or 0 until the record is read. The stamp is the time of the disk note: a
   * summary of the quorum disk that the CIB keeps, to reveal when old data was put back on the disk.
   */
  #stamp = 0;
  /** What the sync has found so far, from which `run` updates this host's list of VMs at the end. */
  #seen: Synced = {};
  /** True if `#readVmsAndMoves` has asked the hypervisor for its VMs, and the last call got no answer. */
  #isHypervisorSilent = false;
  /**
   * When each VM whose definition is still kept was first found missing, by UUID. The field starts with the
   * times of the last sync. `#carryOut` replaces them, and `sync` stores them for the next sync.
   */
  missingSince: Record<string, number>;

  constructor(host: Host, config: HostConfig, missingSince: Record<string, number>) {
    this.#host = host;
    this.#config = config;
    this.missingSince = missingSince;
  }

  async run(): Promise<SyncReport> {
    try {
      await this.#syncDiskWithRetry();
    } catch (error) {
      if (isDefect(error)) throw error;
      const { nodeName } = this.#config;
      this.#addProblem(findingOf(error, { id: 'sync-failed', severity: 'error', host: nodeName }));
      // Too few hosts have stored the changes, so the next holder of the disk may not find this run record.
      // The list of VMs must stand in for the record.
      if (error instanceof UncountedError) this.#seen.recorded = undefined;
    }
    // Autostart and the list of VMs are looked after even if the quorum disk has failed.
    if (this.#isHypervisorSilent) {
      // The hypervisor cannot say which VMs run, so the list is made from their processes.
      await noteOwnProcesses(this.#host);
    } else {
      if (!this.#hasReachedAutostart) await this.#takeAutostartWithoutDisk();
      await noteOwnVms(this.#host, this.#seen);
    }
    return {
      at: this.#host.clock.now(),
      written: this.#written,
      unchanged: this.#unchanged,
      removed: this.#removed,
      problems: [...this.#problems.values()],
    };
  }

  async #syncDiskWithRetry(): Promise<void> {
    const attempt = (): Promise<void> => commit(this.#host, {}, (disk) => this.#syncDisk(disk));
    await attempt().catch(async (error: unknown) => {
      if (!(error instanceof MinimeError) || error.kind !== 'timeout') throw error;
      this.#host.log.info({ error }, 'timed out in the sync; retrying once');
      await this.#host.clock.sleep(retryMs);
      await attempt();
    });
  }

  /** Runs the steps of a sync. `disk` is undefined if this host's quorum disk is not mounted here. */
  async #syncDisk(disk: WritableDisk | undefined): Promise<void> {
    const { nodeName } = this.#config;
    if (disk === undefined) {
      this.#addProblem(notHere(nodeName));
      return;
    }
    const store = new DefinitionStore(disk);
    await this.#tryWrite('the folders', () => store.prepare());

    // Record which VMs should run.
    const { all, moved } = await this.#readVmsAndMoves(disk);
    const { record, isUpToDate } = await this.#updateRunRecord(disk, all);
    this.#stamp = record?.stamp ?? 0;
    this.#seen = { recorded: isUpToDate ? record?.vms : undefined, all, moved };

    // Record where VMs belong. A `stale` VM has moved away and left only its definition here, so `vms` lacks
    // it. A guest is a VM that belongs to another host.
    const { vms, cameHome, stale } = splitMoved(all, moved);
    for (const vm of vms)
      if (vm.unreadable !== undefined) this.#addProblem(notRead(nodeName, vm.name, vm.unreadable));
    const finishedMoves = new Set([...cameHome, ...goneGuests(moved, record)]);
    await this.#tryWrite('the list of moved VMs', () => this.#forgetMoved(disk, finishedMoves));
    await this.#tryWrite('the homes of guests', () => noteGuests(this.#host, disk, vms));

    // Take over autostart, and save the definitions. The saved definition of a stale VM is left as it is.
    const allStored = await store.list();
    const stored = allStored.filter(({ uuid }) => !stale.has(uuid));
    this.#hasReachedAutostart = true;
    if (!isAlone(this.#config)) await this.#takeAutostartOver(vms);
    const decision = await planSync(this.#host, vms, stored, this.missingSince);
    await this.#carryOut(store, decision, vms, stored);

    // Tell the cluster, and record the time of a sync without errors.
    await this.#publishFacts();
    const present = new Set(vms.map(({ uuid }) => uuid));
    const isUnchanged = this.#written + this.#removed === 0;
    await this.#updateDiskNote(disk, present, isUnchanged ? allStored : undefined);
    const hasErrors = [...this.#problems.values()].some(({ severity }) => severity === 'error');
    if (!hasErrors)
      await this.#tryWrite('the time of the sync', () => markSynced(disk.folder, this.#host.clock.now()));
  }

  /**
   * Returns `all` VMs of the hypervisor, and the quorum disk's list of the VMs that have `moved` to other
   * hosts. It also updates that list: it adds moves that could not be written earlier, and removes VMs that
   * were restored here since they left.
   */
  async #readVmsAndMoves(disk: WritableDisk): Promise<{ all: readonly VmRecord[]; moved: MovedVm[] }> {
    await this.#tryWrite('the list of moved VMs', () => noteLateMoves(this.#host, disk));
    // The list of moved VMs must be read before the hypervisor's VMs. Otherwise a VM that leaves in between
    // would look as if it had come home.
    const listedAsMoved = await movedOrNone(disk);
    // The flag stays set if `vms` rejects.
    this.#isHypervisorSilent = true;
    const all = await this.#host.hypervisor.vms();
    this.#isHypervisorSilent = false;
    // If this is the retry of a sync, what the first attempt has found is now out of date.
    this.#seen = {};
    const copies = await knownCopies(this.#host);
    const madeHere = madeHereSinceMove(copies, this.#config.nodeName, all, listedAsMoved);
    await this.#tryWrite('the list of moved VMs', () => this.#forgetMoved(disk, madeHere));
    return { all, moved: listedAsMoved.filter(({ uuid }) => !madeHere.has(uuid)) };
  }

  /** Updates the run record, and returns the record that the disk has afterwards, if it has a valid one. */
  async #updateRunRecord(
    disk: WritableDisk,
    vms: readonly VmRecord[],
  ): Promise<{ record: RunRecord | undefined; isUpToDate: boolean }> {
    let record: RunRecord | undefined;
    const isUpToDate = await this.#tryWrite('the run record', async () => {
      record = await noteRunning(this.#host, disk, vms);
    });
    // A record that could not be replaced is still the one that a failover would find.
    if (!isUpToDate) record = (await wantedOn(this.#host, disk)).record;
    return { record, isUpToDate };
  }

  async #forgetMoved(disk: WritableDisk, uuids: ReadonlySet<string>): Promise<void> {
    if (uuids.size === 0) return;
    await changeMoved(disk, (moved: readonly MovedVm[]) => moved.filter(({ uuid }) => !uuids.has(uuid)));
  }

  /**
   * Takes over libvirt's autostart after a sync that ended before that step. This cannot wait for the quorum
   * disk, which may never work: the other members already rely on this host to start nothing by itself.
   *
   * It does nothing unless the cluster has quorum. If a deployment has failed to form a cluster, libvirt's
   * autostart is all that starts the VMs of this host.
   */
  async #takeAutostartWithoutDisk(): Promise<void> {
    // An engine that does not answer counts as having no quorum. The next sync asks again.
    const state = await this.#host.engine.state().catch(() => undefined);
    if (state?.quorate === true && state.alone !== true) await this.#takeAutostartOver();
  }

  /**
   * Switches libvirt's autostart off, so that Minime starts these VMs after a boot instead. A VM is spared if
   * an admin has left its autostart to libvirt and the VM is still tied to this host, so cannot fail over.
   * The hypervisor is asked for its VMs unless the caller passes `knownVms`.
   */
  async #takeAutostartOver(knownVms?: readonly VmRecord[]): Promise<void> {
    try {
      const vms = knownVms ?? (await this.#host.hypervisor.vms());
      const view = await new PortabilityReader(this.#host).view();
      const leftToLibvirt = await keptAutostart(this.#host);
      const isSpared = (vm: VmRecord): boolean =>
        leftToLibvirt.includes(vm.uuid) && isTied(judgePortability(vm, view));
      await replaceAutostart(
        this.#host,
        vms.filter((vm) => !isSpared(vm)),
      );
    } catch (error) {
      this.#addProblem(autostartNotTakenOver(this.#config.nodeName, error));
    }
  }

  /** Writes and removes definitions as decided, and reports the definitions that are kept without a VM. */
  async #carryOut(
    store: DefinitionStore<WritableDisk>,
    decision: SyncDecision,
    vms: readonly VmRecord[],
    stored: readonly Stored[],
  ): Promise<void> {
    const { nodeName } = this.#config;
    const nameOf = (uuid: string): string => {
      const saved = stored.find((each) => each.uuid === uuid);
      return saved?.state === 'good' ? saved.definition.name : uuid;
    };
    for (const vm of vms.filter(({ uuid }) => decision.write.includes(uuid))) {
      const current = await this.#readDefinition(vm);
      if (current === undefined) continue;
      const former = stored.find(({ uuid }) => uuid === vm.uuid);
      const definition =
        former?.state === 'good' ? withKnownStorage(current, former.definition, vm.state) : current;
      if (await this.#tryWrite(vm.name, () => this.#write(store, definition))) this.#written++;
    }
    for (const uuid of decision.remove) {
      if (await this.#tryWrite(nameOf(uuid), () => store.remove(uuid))) this.#removed++;
    }
    for (const uuid of decision.keepHidden) this.#addProblem(keptHidden(nodeName, nameOf(uuid)));
    for (const uuid of decision.keepMany) this.#addProblem(keptMany(nodeName, nameOf(uuid)));
    this.#unchanged = decision.unchanged.length;
    this.missingSince = decision.missingSince;
  }

  async #write(store: DefinitionStore<WritableDisk>, definition: Definition): Promise<void> {
    // Even if the clock was set back, the definition must not look older than the disk note.
    await store.write({ ...definition, savedAt: Math.max(definition.savedAt, this.#stamp) });
  }

  /**
   * Returns the VM's current definition. If that cannot be read, reports a problem and returns undefined.
   * Rejects if the hypervisor does not answer at all or in time, since that affects the whole sync.
   */
  async #readDefinition(vm: VmRecord): Promise<Definition | undefined> {
    try {
      return await ownDefinition(this.#host, this.#config, vm);
    } catch (error) {
      if (error instanceof MinimeError && ['unreachable', 'timeout'].includes(error.kind)) throw error;
      const { message } = toErrorInfo(error);
      this.#addProblem(notRead(this.#config.nodeName, vm.name, message));
      return undefined;
    }
  }

  /**
   * Tells the other hosts what this host offers to VMs, so that they can judge whether their VMs could
   * start here.
   */
  async #publishFacts(): Promise<void> {
    try {
      await publishFacts(this.#host);
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      const { nodeName } = this.#config;
      this.#addProblem(findingOf(error, { id: 'facts-not-published', severity: 'warning', host: nodeName }));
    }
  }

  /**
   * Updates the disk note in the CIB, and reports a disk that was older than the note. `present` has the
   * UUIDs of this host's VMs. `listed` has the definitions on the disk, and is undefined if this sync has
   * changed them, so that they must be read again.
   */
  async #updateDiskNote(
    disk: DiskKey,
    present: ReadonlySet<string>,
    listed: readonly Stored[] | undefined,
  ): Promise<void> {
    try {
      await this.#tryWrite('the run record', async () => {
        const wasReverted = await noteDisk(this.#host, disk, { present, listed });
        if (wasReverted) this.#addProblem(diskWasOld(disk.home));
      });
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      // An engine that does not answer is reported elsewhere in the host's state. The next sync writes the
      // note.
      this.#host.log.warn({ error }, 'cannot record in the cluster what is on the quorum disk');
    }
  }

  /**
   * Runs `work`, which writes to the quorum disk, and returns true if it succeeded. If the disk refused the
   * write, or a newer release wrote the file, the report gets a problem about `subject` and the sync
   * continues. Other errors are passed on.
   */
  async #tryWrite(subject: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      // Too few hosts have stored the change. The commit at the end of the sync tries again, and `run`
      // reports a problem if that commit fails too.
      if (error instanceof UncountedError) return false;
      if (error instanceof NewerError) {
        const host = this.#config.nodeName;
        this.#addProblem({ ...findingOf(error, { id: 'sync-newer', severity: 'error', host }), subject });
        return false;
      }
      if (error instanceof MinimeError || isDefect(error)) throw error;
      this.#addProblem(writeFailure(this.#config.nodeName, subject, error as NodeJS.ErrnoException));
      return false;
    }
  }

  /** A problem that recurs when the sync is retried counts once. */
  #addProblem(finding: Finding): void {
    this.#problems.set(`${finding.id} ${finding.subject ?? ''}`, finding);
    this.#host.log.warn({ finding }, finding.title);
  }
}

/** True for a bug of ours. An expected error is a `MinimeError`, or a system error, which has a `code`. */
const isDefect = (error: unknown): boolean =>
  !(error instanceof MinimeError) && (error as NodeJS.ErrnoException).code === undefined;
