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
import { decideSync, type SyncDecision } from './decide.ts';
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
 * A host that has just booted, or is starting all its VMs, may be too busy to answer once. We retry after
 * this time before we report it.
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
    // The definitions are saved, even if this host has no room for its own files.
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
  readonly #problems = new Map<string, Finding>();
  #written = 0;
  #removed = 0;
  #unchanged = 0;
  /** True once the sync has come as far as taking over libvirt's autostart. */
  #hasSeenAutostart = false;
  /**
   * The stamp of the run record, which is also that of the cluster's last note about the disk. That note is
   * in the CIB, and shows when old data was put back on the disk.
   */
  #stamp = 0;
  /**
   * What the sync has found for this host's list of VMs. Undefined if the hypervisor was asked for its VMs
   * and did not answer.
   */
  #seen: Synced | undefined = {};
  /**
   * When each VM whose definition is still kept was first found missing, by UUID. These are first the times
   * of the last sync, and then those for the next.
   */
  missingSince: Record<string, number>;

  constructor(host: Host, config: HostConfig, missingSince: Record<string, number>) {
    this.#host = host;
    this.#config = config;
    this.missingSince = missingSince;
  }

  async run(): Promise<SyncReport> {
    const { nodeName } = this.#config;
    const syncDisk = (): Promise<void> => commit(this.#host, {}, (disk) => this.#syncDisk(disk));
    try {
      await syncDisk().catch(async (error: unknown) => {
        if (!(error instanceof MinimeError) || error.kind !== 'timeout') throw error;
        this.#host.log.info({ error }, 'timed out in the sync; retrying once');
        await this.#host.clock.sleep(retryMs);
        await syncDisk();
      });
    } catch (error) {
      // An error that is no `MinimeError` and has no code is a defect of ours. A disk that cannot even be
      // listed gives an error with a code.
      if (!(error instanceof MinimeError) && (error as NodeJS.ErrnoException).code === undefined) throw error;
      this.#addProblem(findingOf(error, { id: 'sync-failed', severity: 'error', host: nodeName }));
      // The next holder of the disk would not find this run record, so the list of VMs must stand in for it.
      if (error instanceof UncountedError && this.#seen !== undefined) this.#seen.recorded = undefined;
    }
    if (!this.#hasSeenAutostart && this.#seen !== undefined) await this.#takeAutostartWithoutDisk();
    await (this.#seen === undefined ? noteOwnProcesses(this.#host) : noteOwnVms(this.#host, this.#seen));
    return {
      at: this.#host.clock.now(),
      written: this.#written,
      unchanged: this.#unchanged,
      removed: this.#removed,
      problems: [...this.#problems.values()],
    };
  }

  async #syncDisk(disk: WritableDisk | undefined): Promise<void> {
    const { nodeName } = this.#config;
    if (disk === undefined) {
      this.#addProblem(notHere(nodeName));
      return;
    }
    const store = new DefinitionStore(disk);
    await this.#tryWrite('the folders', () => store.prepare());
    // The list of moved VMs must be read before the hypervisor's VMs. Otherwise a VM that leaves in between
    // would look as if it had come home.
    await this.#tryWrite('the list of moved VMs', () => noteLateMoves(this.#host, disk));
    const listedAsMoved = await movedOrNone(disk);
    // If the hypervisor does not answer, `#seen` stays undefined, and `run` then goes by the processes of
    // VMs.
    this.#seen = undefined;
    const all = await this.#host.hypervisor.vms();
    this.#seen = {};
    const madeHere = madeHereSinceMove(await knownCopies(this.#host), nodeName, all, listedAsMoved);
    await this.#tryWrite('the list of moved VMs', () => this.#forgetMoved(disk, madeHere));
    const moved = listedAsMoved.filter(({ uuid }) => !madeHere.has(uuid));
    let record: RunRecord | undefined;
    const isRecorded = await this.#tryWrite('the run record', async () => {
      record = await noteRunning(this.#host, disk, all);
    });
    // A record that could not be replaced is still the one that a failover would find.
    if (!isRecorded) record = (await wantedOn(this.#host, disk)).record;
    this.#stamp = record?.stamp ?? 0;
    // Of the moved VMs, those in `home` have come back. Of those in `stale`, only a leftover definition is
    // here.
    const { vms, home, stale } = splitMoved(all, moved);
    this.#seen = { recorded: isRecorded ? record?.vms : undefined, all, moved };
    for (const vm of vms)
      if (vm.unreadable !== undefined) this.#addProblem(notRead(nodeName, vm.name, vm.unreadable));
    // A guest is a VM that belongs to another host.
    const settled = new Set([...home, ...goneGuests(moved, record)]);
    await this.#tryWrite('the list of moved VMs', () => this.#forgetMoved(disk, settled));
    await this.#tryWrite('the homes of guests', () => noteGuests(this.#host, disk, vms));
    const listed = await store.list();
    const stored = listed.filter(({ uuid }) => !stale.has(uuid));
    this.#hasSeenAutostart = true;
    if (!isAlone(this.#config)) await this.#takeAutostartOver(vms);
    await this.#carryOut(store, await this.#decide(vms, stored), vms, stored);
    await this.#publishFacts();
    const present = new Set(vms.map(({ uuid }) => uuid));
    const isUnchanged = this.#written + this.#removed === 0;
    await this.#noteDisk(disk, present, isUnchanged ? listed : undefined);
    const complete = ![...this.#problems.values()].some(({ severity }) => severity === 'error');
    if (complete)
      await this.#tryWrite('the time of the sync', () => markSynced(disk.folder, this.#host.clock.now()));
  }

  /**
   * Updates the cluster's note about the disk, and reports a disk that was older than that note. `listed` has
   * the definitions on the disk, unless this sync has changed them.
   */
  async #noteDisk(
    disk: DiskKey,
    present: ReadonlySet<string>,
    listed: readonly Stored[] | undefined,
  ): Promise<void> {
    try {
      await this.#tryWrite('the run record', async () => {
        if (await noteDisk(this.#host, disk, { present, listed })) this.#addProblem(diskWasOld(disk.home));
      });
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      // Another section reports that the engine does not answer. The next sync writes the note.
      this.#host.log.warn({ error }, 'cannot record in the cluster what is on the quorum disk');
    }
  }

  async #forgetMoved(disk: WritableDisk, settled: ReadonlySet<string>): Promise<void> {
    if (settled.size === 0) return;
    await changeMoved(disk, (moved: readonly MovedVm[]) => moved.filter(({ uuid }) => !settled.has(uuid)));
  }

  /**
   * Takes over libvirt's autostart although the sync has not come that far. The quorum disk may never work,
   * and the other members already count on this host to start nothing by itself. This needs quorum: after a
   * deployment that has formed no cluster, only libvirt would start the VMs of this host.
   */
  async #takeAutostartWithoutDisk(): Promise<void> {
    // An engine that does not answer counts as having no quorum. The next sync asks again.
    const state = await this.#host.engine.state().catch(() => undefined);
    if (state?.quorate === true && state.alone !== true) await this.#takeAutostartOver();
  }

  /**
   * Takes over libvirt's autostart. A VM is spared if an admin has left its autostart to libvirt, and it
   * still cannot fail over.
   */
  async #takeAutostartOver(listed?: readonly VmRecord[]): Promise<void> {
    try {
      const vms = listed ?? (await this.#host.hypervisor.vms());
      const view = await new PortabilityReader(this.#host).view();
      const kept = await keptAutostart(this.#host);
      const isSpared = (vm: VmRecord): boolean =>
        kept.includes(vm.uuid) && isTied(judgePortability(vm, view));
      await replaceAutostart(
        this.#host,
        vms.filter((vm) => !isSpared(vm)),
      );
    } catch (error) {
      this.#addProblem(autostartNotTakenOver(this.#config.nodeName, error));
    }
  }

  async #decide(vms: readonly VmRecord[], stored: readonly Stored[]): Promise<SyncDecision> {
    const listed = new Set(vms.map(({ uuid }) => uuid));
    // A VM is hidden if libvirt does not list it although its definition is on this host.
    const hidden = new Set<string>();
    for (const { uuid } of stored) {
      if (!listed.has(uuid) && (await this.#host.hypervisor.hasHiddenDefinition(uuid))) hidden.add(uuid);
    }
    // Autostart is saved with the definition, but is not in its hash, so we compare both. If the remembered
    // autostart cannot be read, both sides get the same suffix, and only the hashes count.
    const remembered = await rememberedAutostart(this.#host).catch(() => undefined);
    const version = (hash: string, autostart: boolean): string => `${hash} ${remembered && autostart}`;
    const view = {
      present: vms.map(({ uuid, definitionHash, persistent, unreadable, autostart }) => ({
        uuid,
        hash:
          unreadable === undefined
            ? version(definitionHash, autostart || remembered?.has(uuid) === true)
            : undefined,
        persistent,
      })),
      stored: stored.map((each) =>
        each.state === 'good'
          ? {
              uuid: each.uuid,
              state: each.state,
              hash: version(each.definition.hash, each.definition.autostart),
            }
          : { uuid: each.uuid, state: each.state },
      ),
      hidden,
      elsewhere: new Set<string>(),
      missingSince: this.missingSince,
      now: this.#host.clock.now(),
    };
    const decision = decideSync(view);
    if (decision.keepMany.length === 0) return decision;
    // Most VMs have disappeared at once, so the other hosts are asked what they run. The VMs may have left
    // while the quorum disk was not mounted, so that this could not be recorded.
    return decideSync({ ...view, elsewhere: await runningElsewhere(this.#host) });
  }

  async #carryOut(
    store: DefinitionStore<WritableDisk>,
    decision: SyncDecision,
    vms: readonly VmRecord[],
    stored: readonly Stored[],
  ): Promise<void> {
    const { nodeName } = this.#config;
    const nameOf = (uuid: string): string => {
      const known = stored.find((each) => each.uuid === uuid);
      return known?.state === 'good' ? known.definition.name : uuid;
    };
    for (const vm of vms.filter(({ uuid }) => decision.write.includes(uuid))) {
      const own = await this.#readDefinition(vm);
      const former = stored.find(({ uuid }) => uuid === vm.uuid);
      const definition =
        own !== undefined && former?.state === 'good'
          ? withKnownStorage(own, former.definition, vm.state)
          : own;
      if (definition !== undefined && (await this.#tryWrite(vm.name, () => this.#write(store, definition))))
        this.#written++;
    }
    for (const uuid of decision.remove) {
      if (await this.#tryWrite(nameOf(uuid), () => store.remove(uuid))) this.#removed++;
    }
    for (const uuid of decision.keepHidden) this.#addProblem(keptHidden(nodeName, nameOf(uuid)));
    for (const uuid of decision.keepMany) this.#addProblem(keptMany(nodeName, nameOf(uuid)));
    this.#unchanged = decision.unchanged.length;
    this.missingSince = decision.missingSince;
  }

  async #write(store: DefinitionStore<WritableDisk>, own: Definition): Promise<void> {
    // Even if the clock was set back, the definition must not look older than the cluster's last note.
    await store.write({ ...own, savedAt: Math.max(own.savedAt, this.#stamp) });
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
   * True if `work` succeeded. If the disk refused it, or a newer release wrote the file, the report gets a
   * problem about `subject`. Other errors are passed on.
   */
  async #tryWrite(subject: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      // The commit at the end of the sync tries again, and is reported if it fails too.
      if (error instanceof UncountedError) return false;
      if (error instanceof NewerError) {
        const host = this.#config.nodeName;
        this.#addProblem({ ...findingOf(error, { id: 'sync-newer', severity: 'error', host }), subject });
        return false;
      }
      if (error instanceof MinimeError || (error as NodeJS.ErrnoException).code === undefined) throw error;
      this.#addProblem(writeFailure(this.#config.nodeName, subject, error as NodeJS.ErrnoException));
      return false;
    }
  }

  /**
   * Tells the other hosts what this host offers to VMs, so that they can judge whether theirs could start
   * here.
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

  /** A problem that recurs when the sync is retried counts once. */
  #addProblem(finding: Finding): void {
    this.#problems.set(`${finding.id} ${finding.subject ?? ''}`, finding);
    this.#host.log.warn({ finding }, finding.title);
  }
}
