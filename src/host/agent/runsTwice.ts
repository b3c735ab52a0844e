import type { Finding } from '../../contract/finding.ts';
import type { SurveyedVm } from '../../contract/host-api/survey.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { activityWriter } from '../cluster/run-files/activity.ts';
import { readMoves } from '../cluster/run-files/moves.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { runsTwice } from '../failover/stale-definitions/findings.ts';
import type { Host } from '../host.ts';
import { vmMark } from '../util/vmMark.ts';

const answerMs = 4000;
/** A migration ends, and a start that meets a lock fails, in less than this. */
const confirmMs = 5000;

/**
 * Finds VMs that run here and on another host. The heartbeats on the storage name the VMs of each host, so others are asked
 * only if theirs names one of ours, or they have none.
 */
export class RunsTwiceWatch {
  readonly #host: Host;
  readonly #self: string;
  readonly #show: ReturnType<typeof activityWriter>;
  /** Titles of what the admins were notified of. */
  #told: ReadonlySet<string> = new Set();

  constructor(host: Host, self: string) {
    this.#host = host;
    this.#self = self;
    this.#show = activityWriter(host, 'runs-twice');
  }

  async look(): Promise<void> {
    let found = await this.#find();
    if (found.some(({ title }) => !this.#told.has(title))) {
      await this.#host.clock.sleep(confirmMs);
      const again = await this.#find();
      found = found.filter(({ title }) => again.some((one) => one.title === title));
    }
    for (const { title, cause = '', remedy = '' } of found.filter((one) => !this.#told.has(one.title))) {
      this.#host.log.error({}, title);
      notifyInBackground(this.#host, { kind: 'vm-runs-twice', title, lines: [cause, remedy] });
    }
    this.#told = new Set(found.map(({ title }) => title));
    await this.#show([], found);
  }

  async #find(): Promise<Finding[]> {
    const suspects = await this.#suspects();
    if (suspects.length === 0) return [];
    const [own = [], moves] = await Promise.all([this.#runningOn(this.#self), readMoves(this.#host)]);
    if (own.length === 0) return [];
    const found = await Promise.all(
      suspects.map(async ({ host, marks }) => {
        const there = await this.#runningOn(host);
        // A heartbeat also names a VM that is only arriving, or has failed to.
        const isHeard = (uuid: string): boolean =>
          marks.includes(vmMark(uuid)) &&
          moves?.vms.some((vm) => vm.uuid === uuid && vm.to === host) !== true;
        const twice = own.filter(({ uuid }) => there?.some((vm) => vm.uuid === uuid) ?? isHeard(uuid));
        const [one = '', other = ''] = [this.#self, host].sort();
        return twice.map(({ name }) => runsTwice(name, one, other));
      }),
    );
    return found.flat();
  }

  async #suspects(): Promise<{ host: string; marks: readonly string[] }[]> {
    const { heartbeats, hypervisor, engine } = this.#host;
    const named = new Map(
      (await heartbeats.heard()).flatMap(({ host, state, last }) =>
        state === 'beating' && last?.marks?.length === last?.vms && last?.marks !== undefined
          ? [[host, last.marks] as const]
          : [],
      ),
    );
    const own = new Set(named.get(this.#self) ?? (await hypervisor.processes()).map(vmMark));
    if (own.size === 0) return [];
    const unheard = (await onlineMembers(engine).catch(() => [])).filter((host) => !named.has(host));
    return [
      ...[...named]
        .filter(([, marks]) => marks.some((mark) => own.has(mark)))
        .map(([host, marks]) => ({ host, marks })),
      ...unheard.map((host) => ({ host, marks: [] })),
    ].filter(({ host }) => host !== this.#self);
  }

  /** Undefined if the host does not answer. */
  async #runningOn(host: string): Promise<SurveyedVm[] | undefined> {
    const survey = await this.#host.peers
      .call(host, 'survey', {}, { timeoutMs: answerMs })
      .catch(() => undefined);
    return survey?.running;
  }
}
