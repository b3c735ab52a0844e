import { timeOf } from '../../../src/contract/backups/retention.ts';
import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import { stateOf } from './lineage.ts';
import type { Verdict } from './verdict.ts';

/** The time in the name of a restore point may be that much before or after its snapshot. */
const snapshotMs = 30_000;

/** Checks that each new restore point of one VM has that VM's data, and that the newest one stays. */
export class PointWatch {
  /** The points that the admin has deleted. */
  readonly deleted = new Set<string>();
  readonly #name: string;
  readonly #verdict: Verdict;
  readonly #seen = new Set<string>();

  constructor(name: string, verdict: Verdict) {
    this.#name = name;
    this.#verdict = verdict;
  }

  /** `points` begins with the oldest. `mayHave` says whether a snapshot at that time, in Unix milliseconds, may have that state. */
  check(points: ReturnType<VmwareSite['points']>, mayHave: (state: number, at: number) => boolean): void {
    const name = this.#name;
    for (const point of points.filter((each) => !this.#seen.has(each.name))) {
      this.#seen.add(point.name);
      if (!mayHave(stateOf(point), timeOf(point.name) - snapshotMs))
        this.#verdict.fail(
          'outdated-backup',
          'new point',
          `${point.name} is of an outdated copy of ${name}.`,
        );
    }
    const newest = [...this.#seen].at(-1);
    if (newest !== undefined && !points.some((point) => point.name === newest) && !this.deleted.has(newest))
      this.#verdict.fail('newest-point-removed', 'unasked', `${newest} of ${name} is gone.`);
  }
}
