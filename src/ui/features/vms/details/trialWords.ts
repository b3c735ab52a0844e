import { isSameDay } from 'date-fns';
import type { TriedOn } from '../../../../health/site/vmObstacles.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import type { Tone } from '../../../components/status/Status.tsx';
import { momentWord } from '../../../components/time/moment.ts';
import { texts } from '../texts/states.ts';

const words = texts.trials;

const isProved = ({ trial }: TriedOn): boolean => trial.obstacles.length === 0;
const named = (hosts: readonly TriedOn[]): string =>
  hosts.length === 1 ? (hosts[0]?.host ?? '') : words.hosts(hosts.length);

interface TrialStatus {
  tone: Tone;
  word: string;
  /** On which hosts the VM cannot start, and why. */
  because?: string;
}

/**
 * Result of the trial starts of a VM, for a list. Null if there is no other host that could have tried it.
 */
export function trialStatus({ tried, untried }: Pick<VmRow, 'tried' | 'untried'>): TrialStatus | null {
  const proved = tried.filter(isProved);
  const failed = tried.filter((each) => !isProved(each));
  const reason = failed.length === 1 ? failed[0]?.trial.obstacles[0]?.title : undefined;
  const because =
    reason === undefined ? words.notOn(named(failed)) : words.notOnBecause(named(failed), reason);
  if (proved.length > 0)
    return {
      tone: 'ok',
      word: words.canStart(named(proved)),
      ...(failed.length === 0 ? {} : { because }),
    };
  return untried.length === 0 ? null : { tone: 'waiting', word: words.notTried };
}

/** "today 03:12", "yesterday 03:12", "Sat 12 Dec, 03:12". */
export function triedAt(at: number, now: number): string {
  const moment = momentWord(at, now);
  return isSameDay(at, now) ? words.today(moment) : moment;
}
