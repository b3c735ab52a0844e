import {
  isOpenRun,
  returnsByItself,
  turnOf,
  type UpdateRun,
  type UpdateStep,
  updateSteps,
} from '../../../contract/cluster/update.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { forget, recall, updateRecord } from '../../cluster/policy/updateTurn.ts';
import type { Host } from '../../host.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';
import { check, empty } from './emptying.ts';
import { fill, undo } from './filling.ts';
import { install, NothingInstalled, reboot } from './installing.ts';
import { failureSeen, isInCluster } from './obstacles.ts';
import { prove } from './proving.ts';
import { changeRun } from './record.ts';
import { stopped } from './transitions.ts';
import { fetchRun, Turn, TurnOver } from './turn.ts';

/** Each step ends by noting the next one, and can be repeated from any point. */
const steps: Record<UpdateStep, ((turn: Turn) => Promise<void>) | undefined> = {
  waiting: (turn) => turn.advance('checking'),
  checking: check,
  emptying: empty,
  installing: install,
  rebooting: reboot,
  proving: prove,
  filling: fill,
  done: undefined,
  skipped: undefined,
};

/** In the agent: takes the turn of this host in an update of all hosts, and watches the turns of the others. */
export class UpdateWatch {
  readonly #host: Host;
  readonly #cachedHost: Host;
  readonly #self: string;
  readonly #end = new AbortController();
  #isAtWork = false;
  /** False once this host is known to have no turn, so that it need not read its disk at each look. */
  #mayHaveTurn = true;
  /** The times are by `clock.elapsed`, since the clocks of hosts may differ. */
  #seen = { entry: '', since: 0, presentAt: 0 };

  /** `cachedHost` may answer from its last known state. */
  constructor(host: Host, cachedHost: Host, self: string) {
    this.#host = host;
    this.#cachedHost = cachedHost;
    this.#self = self;
  }

  /** The next agent continues from the record. */
  stop(): void {
    this.#end.abort();
  }

  async look(): Promise<void> {
    if (this.#isAtWork || this.#end.signal.aborted) return;
    const [host, self] = [this.#host, this.#self];
    const state = await this.#cachedHost.engine.state();
    const isMember = isInCluster(state, self);
    if (!isMember) this.#seen.entry = '';
    if (!isMember && !(this.#mayHaveTurn && (await recall(host)) !== undefined)) return;
    const run = isMember ? await updateRecord.read(this.#cachedHost.engine) : await fetchRun(host, self);
    if (run === undefined) return;
    const entry = run === null ? undefined : turnOf(run);
    const mustUndo = entry !== undefined && returnsByItself(entry);
    if (run !== null && entry?.host === self && (isOpenRun(run) || mustUndo)) {
      this.#mayHaveTurn = true;
      if (run.state === 'running' || mustUndo) this.#begin(new Turn(host, run, entry, this.#end.signal));
      return;
    }
    if (this.#mayHaveTurn && run !== null) await forget(host);
    this.#mayHaveTurn = false;
    if (run?.state === 'running' && isMember) await this.#observe(run, state);
  }

  #begin(turn: Turn): void {
    this.#isAtWork = true;
    void (turn.run.state === 'running' ? takeTurn(turn) : undo(turn))
      .catch((error: unknown) => {
        if (!turn.signal.aborted) turn.host.log.warn({ error }, 'cannot go on with the update; retrying');
      })
      .finally(() => {
        this.#isAtWork = false;
      });
  }

  async #observe(run: UpdateRun, state: EngineState): Promise<void> {
    const host = this.#host;
    const now = host.clock.elapsed();
    const entry = markOf(run);
    if (entry !== this.#seen.entry) this.#seen = { entry, since: now, presentAt: now };
    if (isInCluster(state, turnOf(run)?.host ?? '')) this.#seen.presentAt = now;
    const seen = { unchangedMs: now - this.#seen.since, absentMs: now - this.#seen.presentAt };
    if (failureSeen(run, state, seen) === undefined) return;
    const fresh = await host.engine.state({ fresh: true });
    const failure = failureSeen(run, fresh, seen);
    if (failure === undefined || !isInCluster(fresh, this.#self)) return;
    // The host may have gone on to a step in which it is allowed to be away.
    await changeRun(host, (last, at) =>
      last !== null && markOf(last) === entry ? stopped(last, failure, at) : last,
    );
  }
}

const markOf = (run: UpdateRun): string => JSON.stringify([run.id, run.attempt, turnOf(run)]);

async function takeTurn(turn: Turn): Promise<void> {
  try {
    for (let step = steps[turn.entry.step]; step !== undefined; step = steps[turn.entry.step])
      await step(turn);
  } catch (error) {
    if (error instanceof TurnOver || turn.signal.aborted) return;
    const failure = explained(toErrorInfo(error, { host: turn.self }), turn);
    if (error instanceof NothingInstalled) await turn.write({ step: 'emptying', bootId: undefined });
    if (returnsByItself(turn.entry))
      await undo(turn).catch((thrown: unknown) =>
        turn.host.log.warn({ error: thrown }, 'cannot return to service; retrying'),
      );
    await turn.write({ detail: undefined }, failure);
  }
}

const longestText = 2000;

/** Every failure gets a cause and a remedy. The record must stay small, since the engine sends it to all hosts. */
const explained = (
  { kind, host, message, cause, remedy, details }: ErrorInfo,
  { self, entry }: Turn,
): ErrorInfo => ({
  kind,
  host,
  message: message.slice(0, longestText),
  cause: cause?.slice(0, longestText) ?? `${self} was at the step “${updateSteps[entry.step]}”.`,
  remedy: remedy?.slice(0, longestText) ?? `See "vmcl status" and "journalctl -u minime-agent" on ${self}.`,
  details: details?.slice(-longestText),
});
