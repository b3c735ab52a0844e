import { toErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import { minuteMs } from '../../util/units.ts';
import { firstOf } from '../../util/words.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { isPaused } from '../cluster/run-files/pause.ts';
import type { StatusFile } from '../cluster/run-files/statusFile.ts';
import { standbyStatusFile, type VmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { localCopy, localCopyFolder } from '../cluster/vmware-access/lastState.ts';
import { keeperHome, vmwareSettings } from '../cluster/vmware-access/settings.ts';
import type { Host } from '../host.ts';
import type { EngineState } from '../ports/clusterEngine.ts';
import { noteClockOf } from '../replicas/otherClocks.ts';
import { rm } from '../util/files.ts';
import { agentDown, notePoll, unwatchedInPause, whatToWatch } from './agentDown.ts';
import { keepLocalCopy, mergeSeen } from './keeperState.ts';

/** A missing keeper is reported after this time, by which Pacemaker has replaced one whose host failed. */
const reportAfterMs = 90_000;
/** The role moves only after this time, so a quorum disk that comes a little late keeps it. */
const moveAfterMs = 120_000;
/** The keeper's clock is noted only from an answer that has come this soon, since a delay falsifies it. */
const promptMs = 1000;

/**
 * The standby runs on every Linux host. It copies the keeper's state, reports if there is no keeper, and
 * takes the role from a broken quorum disk. One call to the keeper both fetches the state and shows that the
 * keeper works, with older releases too.
 */
export class KeeperStandby {
  readonly #host: Host;
  readonly #self: string;
  readonly #withoutAgent: (state: EngineState) => ReadonlySet<string>;
  readonly #status: StatusFile<VmwareStatus>;
  /** This is the keeper's version of what the local copy holds, or undefined once the copy was removed. */
  #version: string | undefined = '';
  /** A gap lasts while there is no keeper. Its times are by `clock.elapsed`. */
  #gap: { since: number; isNotified?: true; movableSince?: number | undefined } | undefined;

  #hasHosts = false;
  #notedAt = 0;
  /** The standby last asked for the VMware hosts' signs of life at this time, by `clock.elapsed`. */
  #seenCopiedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host, self: string, withoutAgent: (state: EngineState) => ReadonlySet<string>) {
    this.#host = host;
    this.#self = self;
    this.#withoutAgent = withoutAgent;
    this.#status = standbyStatusFile(host);
  }

  async poll(): Promise<void> {
    const now = this.#host.clock.now();
    if (Math.abs(now - this.#notedAt) >= minuteMs) {
      this.#notedAt = now;
      await notePoll(this.#host).catch((error: unknown) =>
        this.#host.log.warn({ error }, 'cannot record that the agent runs'),
      );
    }
    try {
      await this.#poll();
    } catch (error) {
      // An engine that does not answer has a finding of its own.
      if (toErrorInfo(error).kind !== 'unreachable') throw error;
    }
  }

  /**
   * Reports that the agent ends, since no other may follow, as in a removal of the cluster that is cut short.
   * It never rejects.
   */
  async end(): Promise<void> {
    if (this.#hasHosts) await this.#status.show({ problems: [await agentDown(this.#host, this.#self)] });
  }

  async #poll(): Promise<void> {
    const host = this.#host;
    const settings = await vmwareSettings.read(host.engine);
    this.#hasHosts = settings.hosts.length > 0;
    if (settings.home === '') return;
    if (settings.hosts.length === 0) {
      if (this.#version !== undefined) await rm(localCopyFolder(host), { recursive: true, force: true });
      this.#version = undefined;
      this.#gap = undefined;
      return await this.#status.show({ problems: [] });
    }
    // A pause has no keeper, which is no error. The time for the next keeper counts from its end.
    if (await isPaused(host)) {
      this.#gap &&= { ...this.#gap, since: host.clock.elapsed(), movableSince: undefined };
      return await this.#status.show({ problems: [await unwatchedInPause(host)] });
    }
    const [state, home = ''] = await Promise.all([host.engine.state(), keeperHome(host, settings)]);
    const names = firstOf(
      settings.hosts.map(({ name }) => name),
      10,
    );
    const cause = await this.#whyNoKeeper(state, home);
    if (cause === undefined) {
      if (this.#gap?.isNotified === true) this.#notify(`Minime looks after ${names} again.`, []);
      this.#gap = undefined;
      return await this.#status.show({ problems: [] });
    }
    const now = host.clock.elapsed();
    this.#gap ??= { since: now };
    const gap = this.#gap;
    if (now - gap.since >= reportAfterMs) {
      const title = `Nobody looks after the VMware hosts: VMs of ${names} are neither restarted nor backed up.`;
      const remedy = `Remove that cause: "vmcl status" shows more. ${await whatToWatch(host)}`;
      const finding: Finding = { id: 'vmware-no-keeper', severity: 'error', title, cause, remedy };
      await this.#status.show({ problems: [finding] });
      if (gap.isNotified !== true && this.#working(state)[0] === this.#self) {
        gap.isNotified = true;
        this.#notify(title, [cause, remedy]);
      }
    }
    gap.movableSince = (await this.#mayTakeRole(state, home)) ? (gap.movableSince ?? now) : undefined;
    if (now - (gap.movableSince ?? now) >= moveAfterMs) await this.#takeRole(settings.home, home);
  }

  #working(state: EngineState): string[] {
    const agentless = this.#withoutAgent(state);
    return state.members.flatMap(({ name, online }) => (online && !agentless.has(name) ? name : []));
  }

  /** Returns why there is no keeper. If there is one, it copies that keeper's state and returns undefined. */
  async #whyNoKeeper(state: EngineState, home: string): Promise<string | undefined> {
    const { peers, log, clock } = this.#host;
    const holder = holderOf(state, home);
    if (!state.quorate)
      return `${this.#self} has no quorum. If the hosts that it cannot reach have, one of them still does.`;
    if (holder === undefined) return `No host can mount the quorum disk of ${home}, which holds their state.`;
    if (!this.#working(state).includes(holder))
      return `${holder} has the quorum disk of ${home}, but is offline or has no agent.`;
    const withSeen = state.alone !== true && clock.elapsed() - this.#seenCopiedAt >= minuteMs;
    if (withSeen) this.#seenCopiedAt = clock.elapsed();
    const askedAt = clock.elapsed();
    // Pacemaker vouches for a host that only this one cannot ask, or that is not updated yet.
    const answer = await peers
      .call(holder, 'vmware.keeperState', { known: this.#version ?? '', withSeen }, { timeoutMs: 10_000 })
      .catch(() => undefined);
    if (answer === undefined) return undefined;
    if (!answer.isKeeper) return `The agent of ${holder} cannot do it. Its log says why.`;
    const isPrompt = clock.elapsed() - askedAt <= promptMs;
    try {
      if (answer.moment !== undefined && isPrompt && holder !== this.#self)
        await noteClockOf(this.#host, holder, answer.moment);
      if (answer.signed !== undefined && state.alone !== true) await keepLocalCopy(this.#host, answer.signed);
      this.#version = answer.version;
      if (answer.seen !== undefined) await mergeSeen(this.#host, await localCopy(this.#host), answer.seen);
    } catch (error) {
      log.warn({ error }, 'cannot keep a copy of the state of the VMware hosts');
    }
    return undefined;
  }

  /**
   * Tells whether this host may take the role now. It must wait until absent hosts are fenced, because both
   * halves of a split cluster of two have quorum until then.
   */
  async #mayTakeRole(state: EngineState, home: string): Promise<boolean> {
    const successor = this.#working(state).find((name) => holderOf(state, name) === name);
    if (!state.quorate || holderOf(state, home) !== undefined || successor !== this.#self) return false;
    const absent = state.members.filter(({ online }) => !online);
    const losses = await Promise.all(absent.map(({ name }) => this.#host.engine.lossOf(name)));
    return losses.every((loss) => loss.state !== 'unfenced');
  }

  /** Makes this host the home. `listed` is the home in the settings, which may have left the cluster. */
  async #takeRole(listed: string, home: string): Promise<void> {
    const self = this.#self;
    const after = await vmwareSettings.change(this.#host.engine, (all) =>
      all.home === listed ? { ...all, home: self } : all,
    );
    if (after.home !== self) return;
    const text = `${self} takes over the VMware hosts, because no host can mount the quorum disk of ${home}.`;
    await noteEvent(this.#host, { kind: 'vmware', severity: 'warning', text });
    this.#notify(text, [
      `Their backups run on ${self} from now on. Check that it reaches their repositories.`,
    ]);
  }

  #notify(title: string, lines: string[]): void {
    notifyInBackground(this.#host, { kind: 'vmware', title, lines });
  }
}

const holderOf = ({ quorumDisks }: EngineState, home: string): string | undefined =>
  quorumDisks.find((disk) => disk.home === home)?.mountedOn ?? undefined;
