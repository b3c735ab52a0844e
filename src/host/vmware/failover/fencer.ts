import { toErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { fencingFailedMessage, waitsMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { utcTime } from '../../copies/words.ts';
import type { Host } from '../../host.ts';
import { boardOf } from './bmc.ts';
import { isToBeFenced, unprovenLossMs, type Verdict } from './decide.ts';
import type { Observation } from './observation.ts';
import type { FailoverState, HostEntry, PendingVm } from './state.ts';
import type { Steps } from './steps.ts';

const showsLife = async (host: Host, name: string): Promise<boolean> =>
  Object.values(await withHost(host, name, ({ vmware }) => vmware.signsOfLife())).includes(true);

/** Asks the BMCs of lost hosts whether they are off, and cuts their power where that is needed. */
export class Fencer {
  readonly #host: Host;
  readonly #failover: FailoverState;
  readonly #steps: Steps;
  readonly #reportedFailures = new Set<string>();
  /** By host: the time of the fencing of which the admins were warned. */
  readonly #announced = new Map<string, number>();
  #statuses: Observation['statuses'] = new Map();

  constructor(host: Host, failover: FailoverState, steps: Steps) {
    this.#host = host;
    this.#failover = failover;
    this.#steps = steps;
  }

  /** `ownHost`: the ESXi host on which this machine is a VM. */
  reconcile(
    observation: Observation,
    verdicts: ReadonlyMap<PendingVm, Verdict>,
    ownHost: string | undefined,
  ): void {
    this.#statuses = observation.statuses;
    for (const entry of this.#failover.hosts) {
      const { name, lostAt, off } = entry;
      const status = this.#statuses.get(name);
      if (
        lostAt === undefined ||
        off !== undefined ||
        status?.isQuiet !== true ||
        status.known.board === undefined
      )
        continue;
      const isDueAt = (now: number): boolean =>
        name !== ownHost && isToBeFenced(this.#failover, { statuses: this.#statuses, now }, verdicts, entry);
      const cut = isDueAt(observation.now);
      const deadline = lostAt + unprovenLossMs;
      if (!cut && observation.now - lostAt > minuteMs && isDueAt(deadline)) this.#announce(name, deadline);
      const what = cut ? `fence ${name}` : `ask the management board of ${name}`;
      this.#steps.run({ key: what, what, pauseMs: 30_000 }, () =>
        this.#proveOff(entry, cut).catch((error: unknown) => {
          if (cut && toErrorInfo(error).kind !== 'cancelled') this.#reportFailure(name);
          throw error;
        }),
      );
    }
  }

  async #proveOff(entry: HostEntry, cut: boolean): Promise<void> {
    const host = this.#host;
    const { name, lostAt } = entry;
    const board = await boardOf(host, name);
    // The last look at it is seconds old. A host that has booted since may already run VMs.
    if (cut && (await showsLife(host, name))) return;
    if (cut && (await isPaused(host))) return;
    await this.#steps.check(() => this.#statuses.get(name)?.isQuiet === true);
    if (cut) {
      host.log.warn({ host: name }, `fencing ${name}`);
      await host.vmware.fence(board, this.#steps.signal);
    } else if ((await host.vmware.powerStatus(board)) === 'on') return;
    if (entry.lostAt !== lostAt || entry.off !== undefined) return;
    const how = cut ? `switched off by ${board.agent}` : 'its board says that it is off';
    entry.off = { at: Math.floor(host.clock.now()), how };
    this.#reportedFailures.delete(name);
    host.log.info({ host: name }, `${name} is fenced: ${how}`);
    await noteEvent(host, { kind: 'fenced', severity: 'warning', host: name, text: `${name}: ${how}.` });
  }

  #announce(name: string, at: number): void {
    if (this.#announced.get(name) === at) return;
    this.#announced.set(name, at);
    const message = waitsMessage(
      `Minime will cut the power of ${name} at ${utcTime(at)}, with all VMs on it.`,
      'It does not answer, no lock can show whether it lives, and a VM can start elsewhere only once it is off.',
      `If only its management network has failed, prevent that: vmcl vmware plan-stop ${name}`,
    );
    notifyInBackground(this.#host, message);
  }

  #reportFailure(name: string): void {
    if (this.#reportedFailures.has(name) || !this.#failover.down.some(({ from }) => from === name)) return;
    this.#reportedFailures.add(name);
    notifyInBackground(this.#host, fencingFailedMessage(name));
  }
}
