import { hostDocuments } from '../../contract/cluster/documents.ts';
import type { Pause } from '../../contract/cluster/pause.ts';
import type { ErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import { endPauseForShutdown } from '../actions/shutdown/lastVote.ts';
import type { Message } from '../cluster/notify/message.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { cacheChannels } from '../cluster/notify/settings.ts';
import { readRecord } from '../cluster/quorum-disk/syncMark.ts';
import { clearFlag, hasFlag, setFlag } from '../cluster/run-files/flags.ts';
import { readPause } from '../cluster/run-files/pause.ts';
import { WaitNotifier } from '../failover/kvm/read/waits.ts';
import { notSeenRunning } from '../failover/kvm/round/allClear.ts';
import { raiseAlarm } from '../failover/shared/alarm.ts';
import type { Host } from '../host.ts';
import { type EngineState, pacemakerAnswers } from '../ports/clusterEngine.ts';
import type { NamedVm } from '../store/register/entry.ts';
import { kvmCopyId, standingOf } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { isUnchecked } from '../store/voters.ts';
import { missingVms } from '../wanted/vmLists.ts';
import { pauseAlarms } from './pauseAlarms.ts';
import { blockedDisks, cannotLookAfter, unfencedHosts, unmountedDisks, whatVmsWaitFor } from './waitsFor.ts';
import { WitnessAlarm } from './witnessAlarm.ts';

/** With the patience of `WaitNotifier` and the pause between two looks, this makes two minutes. */
const longerMs = 90_000;
/** After this further time, any host speaks up if the one that should have has not. */
const standInMs = 30_000;
/** A failed fencing is notified of once, within three minutes, by a host that may itself fail in that time. */
const unfencedMs = 225_000;
/** When a shutdown comes to the quorum disk, the host's VMs have been off for a while, so this wait is shorter. */
const blockedMs = 30_000;
/** A pause stops the engine unless it is cut off, so a host whose engine runs looks for one only this often. */
const pauseLookMs = 60_000;

/**
 * Looks after what no failover or rejoin can, since these need a quorum disk: starts a cluster engine again that has failed
 * to start, and notifies the admins if VMs may be down that no host looks after.
 */
export class UnattendedNotifier {
  readonly #host: Host;
  readonly #self: string;
  readonly #failures: () => ReadonlyMap<string, ErrorInfo>;
  readonly #waits: WaitNotifier;
  readonly #standIn: WaitNotifier;
  readonly #unfenced: WaitNotifier;
  readonly #blocked: WaitNotifier;
  readonly #witness: WitnessAlarm;
  #lastNotCopied = '';
  #isInService = true;
  #hasRejoined = false;
  /** When this host was last found without a pause, by `clock.elapsed`. */
  #unpausedAt = Number.NEGATIVE_INFINITY;
  /** Set if the admins were notified while the cluster could not note that: the VMs that were named, by UUID. */
  #toldAlone: Map<string, NamedVm> | undefined;

  /** This is true while the flag `alarm-unshared` is set. Only this class writes that flag, so it reads the file once. */
  #isFlagged: boolean | undefined;

  /** `failures`: by home, why its failover or rejoin keeps failing here. */
  constructor(host: Host, self: string, failures: () => ReadonlyMap<string, ErrorInfo>) {
    this.#failures = failures;
    this.#host = host;
    this.#self = self;
    const notify = (message: Message, named: readonly NamedVm[]): void => {
      if (!this.#isInService) {
        this.#toldAlone ??= new Map();
        for (const vm of named) this.#toldAlone.set(vm.uuid, vm);
      }
      notifyInBackground(host, message);
    };
    const { clock, engine, log } = host;
    const missing = async (): ReturnType<typeof missingVms> => {
      const isBehind = this.#isInService && (await isUnchecked(host));
      return await missingVms(host, (of) => isBehind && of !== self);
    };
    const world = { clock, engine, log, notify, missingVms: missing };
    // One wait often turns into another. The admins must hear of it after two minutes in all.
    this.#waits = new WaitNotifier(world, longerMs, { isOneWait: true });
    this.#unfenced = new WaitNotifier(world, unfencedMs);
    this.#blocked = new WaitNotifier(world, blockedMs);
    this.#standIn = new WaitNotifier(world, longerMs + standInMs);
    this.#witness = new WitnessAlarm(host, self);
  }

  /** False only if a recent look has found no pause. Other loops go by this, and so need not read the files. */
  get mayBePaused(): boolean {
    return this.#host.clock.elapsed() - this.#unpausedAt > 2 * pauseLookMs;
  }

  /** True if this host is in service again: the next rejoin must report that the VMs run. Never rejects. */
  async look(): Promise<boolean> {
    const host = this.#host;
    try {
      const state = await host.engine.state();
      const hasEngine = state.engine === 'running' && pacemakerAnswers(state);
      this.#isInService = hasEngine && state.quorate;
      await this.#waits.reconcile(await this.#problems(state, hasEngine));
      await this.#standIn.reconcile(await this.#untold(unmountedDisks(state)));
      await this.#unfenced.reconcile(unfencedHosts(state, this.#self, host.clock.now()));
      await this.#blocked.reconcile(
        await this.#withVmsDown(blockedDisks(state, this.#self, host.clock.now())),
      );
      if (hasEngine) await cacheChannels(host).catch((error: unknown) => this.#notCopied(error));
      await this.#witness
        .look(state)
        .catch((error: unknown) => host.log.warn({ error }, 'cannot check the vote of the witness'));
      return await this.#shareAlarm();
    } catch (error) {
      host.log.warn({ error }, 'cannot check that a host looks after every VM');
      return false;
    }
  }

  /** True once the cluster knows what this host has reported alone. Until then, the flag keeps a rejoin from giving the all-clear. */
  async #shareAlarm(): Promise<boolean> {
    const host = this.#host;
    const named = this.#toldAlone;
    this.#isFlagged ??= await hasFlag(host, 'alarm-unshared');
    if (named !== undefined) {
      if (!this.#isFlagged) await setFlag(host, 'alarm-unshared');
      this.#isFlagged = true;
      if (!this.#isInService || (await this.#awaitsVmsElsewhere(named))) return false;
      this.#toldAlone = undefined;
      await raiseAlarm(host, this.#self, [...named.values()]);
    } else if (!this.#isFlagged) return false;
    // A flag without VMs is that of an earlier agent.
    await clearFlag(host, 'alarm-unshared');
    this.#isFlagged = false;
    return true;
  }

  /** A rejoin waits only for this host's own VMs, and would give the all-clear before the others run. */
  async #awaitsVmsElsewhere(named: ReadonlyMap<string, NamedVm>): Promise<boolean> {
    const wanted = (await missingVms(this.#host)).filter(
      ({ uuid, host }) => named.has(uuid) && host !== this.#self,
    );
    const { peers, clock, engine } = this.#host;
    const isOutdated = async (uuid: string, mark: string | undefined): Promise<boolean> =>
      standingOf((await knownCopies(this.#host)).get(uuid), kvmCopyId(mark)) === 'outdated';
    return (await notSeenRunning({ peers, clock, engine, isOutdated }, wanted, [this.#self])).length > 0;
  }

  async #problems(state: EngineState, hasEngine: boolean): Promise<Finding[]> {
    const host = this.#host;
    const pause = await this.#lookForPause(hasEngine);
    if (pause !== undefined) return await pauseAlarms(host, pause, state);
    this.#hasRejoined ||= await hasFlag(host, 'rejoined');
    const hasRejoined = this.#hasRejoined;
    // Later, a service that has failed may be one that an admin is working on.
    if (hasEngine ? !state.quorate && state.witness !== undefined : !hasRejoined) await this.#retry();
    const hasOwnDisk = (await host.quorumDisks.mounted()).some(({ home }) => home === this.#self);
    const waitsForDisk = !hasRejoined && !hasOwnDisk;
    return [
      ...whatVmsWaitFor(state, { self: this.#self, hasEngine, waitsForDisk, now: host.clock.now() }),
      ...(this.#isInService ? await this.#stuck(hasRejoined && hasOwnDisk) : []),
    ];
  }

  /** Also ends the pause for another host's shutdown, once that is over. */
  async #lookForPause(hasEngine: boolean): Promise<Pause | undefined> {
    const host = this.#host;
    const now = host.clock.elapsed();
    if (hasEngine && now - this.#unpausedAt < pauseLookMs) return undefined;
    const pause = await readPause(host).catch(() => undefined);
    this.#unpausedAt = pause === undefined ? now : Number.NEGATIVE_INFINITY;
    if (!hasEngine || pause?.reason === 'shutdown')
      await endPauseForShutdown(host).catch((error: unknown) =>
        host.log.warn({ error }, "cannot end the pause for another host's shutdown"),
      );
    return pause;
  }

  /** Quorum disks that are mounted here, and whose VMs stay down all the same. `syncs`: only a sync would find own VMs down. */
  async #stuck(syncs: boolean): Promise<Finding[]> {
    const host = this.#host;
    const causes = new Map<string, Omit<ErrorInfo, 'kind'>>(this.#failures());
    const { problems = [] } = (syncs ? await readRecord(host.paths.run) : undefined)?.report ?? {};
    const failed = problems.find(({ id }) => id === 'sync-failed');
    if (failed !== undefined) causes.set(this.#self, { message: failed.title, remedy: failed.remedy });
    return await this.#withVmsDown(
      [...causes].map(([home, error]) => cannotLookAfter(this.#self, home, error)),
    );
  }

  /** Leaves out the problems of hosts whose VMs all run. */
  async #withVmsDown(problems: readonly Finding[]): Promise<Finding[]> {
    if (problems.length === 0) return [];
    const homes = new Set((await missingVms(this.#host)).map((vm) => vm.host));
    return problems.filter(({ host = '' }) => homes.has(host));
  }

  /** Leaves out hosts of which the admins have been told that VMs are down. */
  async #untold(problems: readonly Finding[]): Promise<Finding[]> {
    if (problems.length === 0) return [];
    const alarms = await this.#host.engine.documents(hostDocuments.alarm(''));
    return problems.filter(({ host = '' }) => !alarms.has(hostDocuments.alarm(host)));
  }

  async #retry(): Promise<void> {
    const { engine, log } = this.#host;
    try {
      const failed = await engine.retryStartup();
      if (failed.length > 0) log.warn({ failed }, 'starting the cluster engine again');
    } catch (error) {
      log.warn({ error }, 'cannot start the cluster engine again');
    }
  }

  #notCopied(error: unknown): void {
    if (String(error) !== this.#lastNotCopied)
      this.#host.log.warn({ error }, 'cannot copy the notification settings');
    this.#lastNotCopied = String(error);
  }
}
