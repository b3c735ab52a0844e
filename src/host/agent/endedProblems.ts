import type { Acknowledgement } from '../../contract/cluster/acknowledgement.ts';
import { problemId } from '../../contract/cluster/acknowledgement.ts';
import type { FindingFamily, FindingId } from '../../contract/findingIds.ts';
import { isOfFamily } from '../../contract/findingIds.ts';
import { acceptanceId } from '../../health/coverage/risk.ts';
import { hourMs } from '../../util/units.ts';
import { changeAcknowledged, readAcknowledged } from '../cluster/policy/acknowledged.ts';
import type { Host } from '../host.ts';
import type { Judged } from './health/readHealth.ts';

/** Errors that a console may have although no host does. */
const ofConsoles: readonly FindingFamily[] = [
  'host-program',
  'host-unreachable',
  'member-changed',
  'member-claimed-twice',
  'member-unconfirmed',
  'member-unidentified',
  'member-unlisted',
  'member-unproven',
  'section-not-understood',
  'section-unreadable',
];

/** Acceptances that name VMs by their UUIDs. */
const ofVms = (['backup-vms-in-no-job', 'backup-vms-passed-over'] as const).map(acceptanceId);

const isOfError = ({ severity, accepted }: Acknowledgement): boolean =>
  severity === 'error' && accepted === undefined;

/** Ends what admins have said about a problem once it is over, so that it does not hide the next one. */
export class EndedProblems {
  readonly #host: Host;
  /** As they were before the hosts were asked. A later one may be about a later problem. */
  #words: Acknowledgement[] = [];
  #seen: ReadonlySet<string> = new Set();
  #lookedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host) {
    this.#host = host;
  }

  async isDue(): Promise<boolean> {
    this.#words = await readAcknowledged(this.#host);
    const isLongAgo = this.#host.clock.elapsed() - this.#lookedAt > hourMs;
    return this.#words.some((word) => isOfError(word) || (isLongAgo && ofVms.includes(word.problem)));
  }

  async look({ problems, acknowledged, vms, reports, status }: Judged): Promise<void> {
    this.#lookedAt = this.#host.clock.elapsed();
    const isAbsent = (host: string): boolean =>
      status.sections.cluster?.members.some(({ name, online }) => name === host && !online) === true;
    if (
      this.#words.length === 0 ||
      !reports.every(
        (one) => isAbsent(one.host) || ('status' in one && one.status.sections.system !== undefined),
      )
    )
      return;
    const before = this.#seen;
    const present = new Set([...problems, ...acknowledged].map(problemId));
    this.#seen = present;
    const isOver = (word: Acknowledgement): boolean =>
      isOfError(word) &&
      !present.has(word.problem) &&
      (before.has(word.problem) || !isOfFamily(word.problem.split('|')[0] as FindingId, ...ofConsoles));
    const backedUp = new Set(vms.flatMap(({ uuid, coverage }) => (coverage === 'backed-up' ? uuid : [])));
    await changeAcknowledged(this.#host, (words) =>
      words.flatMap((word) => {
        if (!this.#words.some(({ problem, at }) => problem === word.problem && at === word.at)) return word;
        if (!ofVms.includes(word.problem)) return isOver(word) ? [] : word;
        return { ...word, accepted: word.accepted?.filter((uuid) => !backedUp.has(uuid)) };
      }),
    );
  }
}
