import { type Due, verificationDue } from './due.ts';

/**
 * After this time a verification is repeated that could not be completed. Until then, others have their turn.
 */
const verifyAgainMs = 6 * 60 * 60_000;

/** Chooses the weekly verifications. */
export class Verifications {
  /** When each last began, by `clock.elapsed`, and when the one before it was completed. */
  readonly #tried = new Map<string, { at: number; before: number | undefined }>();

  /** The next one, which counts as begun, and the name of its latest point. `now`: by `clock.elapsed`. */
  take(
    situation: Parameters<typeof verificationDue>[0],
    now: number,
    isUsable: (repository: string) => boolean,
  ): (Due & { point: string }) | undefined {
    const keyOf = ({ job, vm }: Due): string => `${job.repository}/${vm.uuid}`;
    const due = verificationDue(situation, (each) => {
      const tried = this.#tried.get(keyOf(each));
      const { last, verifiedAt } = situation.known(each.job.repository, each.vm.uuid);
      const hasFailed = tried !== undefined && tried.before === verifiedAt && now - tried.at < verifyAgainMs;
      return isUsable(each.job.repository) && last !== undefined && !hasFailed;
    });
    const { last, verifiedAt } = due === undefined ? {} : situation.known(due.job.repository, due.vm.uuid);
    if (due === undefined || last === undefined) return undefined;
    this.#tried.set(keyOf(due), { at: now, before: verifiedAt });
    return { ...due, point: last.name };
  }
}
