import { isDoubt } from '../../../contract/host-api/protection.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { type Restart, wouldRestart } from '../../../health/restart/restart.ts';
import type { VmwareStart } from '../../../health/restart/vmwareRestart.ts';
import type { VmRow } from '../../../health/site/vms.ts';
import { momentWord } from '../../components/time/moment.ts';
import { places } from '../vmware/texts/failover.ts';
import { trialStatus } from './details/trialWords.ts';
import { texts as listTexts } from './texts/list.ts';
import { texts } from './texts/states.ts';
import type { VmStatus } from './vmWords.ts';

/* The verdict on a VM in words. These functions decide nothing: a tone that promises a restart needs such a verdict. */

const { because } = listTexts.row;

export function kvmProtection(row: VmRow, restart: Restart, inMaintenance: readonly string[]): VmStatus {
  if (restart === 'unprotected' || restart === 'unproved') return unprotected(firstReason(row));
  if (!wouldRestart(restart)) return notRestarting(restart, row.live);
  if (row.sync === 'stale') return restarting({ tone: 'warning', word: texts.protectedOlder }, restart);
  const trials = {
    tried: row.tried.filter(({ host }) => !inMaintenance.includes(host)),
    untried: row.untried,
  };
  // A failover does not start a VM that is off, so no host tries it.
  const status = isActive(row.state) ? trialStatus(trials) : null;
  return restarting(status ?? { tone: 'ok', word: texts.protected }, restart);
}

export function vmwareProtection(start: VmwareStart, restart: Restart): VmStatus {
  if ('whyNot' in start) return unprotected(start.whyNot);
  const hosts = 'hosts' in start ? start.hosts : [places.kvm(start.kvmHost)];
  if (restart === 'hosts-down') return unprotected(because(texts.onlyOn(places.onceBack(hosts))));
  if (!wouldRestart(restart)) return notRestarting(restart);
  const word = texts.trials.canStart(places.on(hosts));
  if ('hosts' in start)
    return restarting({ tone: 'ok', word, because: start.elseKvm && places.elseKvm(start.elseKvm) }, restart);
  const point = start.pointAt === undefined ? undefined : places.point(momentWord(start.pointAt, Date.now()));
  return restarting({ tone: point === undefined ? 'ok' : 'info', word, because: point }, restart);
}

/** What a count of VMs that would restart does not say. */
export const restartCaveats = (verdicts: readonly Restart[]): string[] =>
  Object.entries(texts.caveats).flatMap(([restart, text]) => {
    const vms = verdicts.filter((each) => each === restart).length;
    return vms === 0 ? [] : text(vms);
  });

const unprotected = (reason: string): VmStatus => ({
  tone: 'warning',
  word: texts.unprotected,
  because: reason,
});

const restarting = (status: VmStatus, restart: Restart): VmStatus =>
  restart === 'awaits-admin'
    ? { ...status, tone: 'warning', word: texts.onceConfirmed(status.word) }
    : status;

const hasCause = (restart: Restart): restart is keyof typeof texts.causes => restart in texts.causes;

const ownWords: Partial<Record<Restart, string>> = {
  paused: texts.inPause,
  'last-host': texts.protectedLater,
  rule: texts.notRestarted,
};

function notRestarting(restart: Restart, isLive = true): VmStatus {
  if (restart === 'single-host') return { tone: 'info', word: texts.alone };
  if (!hasCause(restart))
    return { tone: 'unknown', word: isLive ? texts.protectionUnknown : texts.wasProtected };
  return {
    tone: restart === 'rule' ? 'off' : 'warning',
    word: ownWords[restart] ?? texts.unprotected,
    because: because(texts.causes[restart]),
  };
}

function firstReason({ findings }: VmRow): string {
  const words = listTexts.row;
  const [first, ...more] = [
    ...findings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(isDoubt),
  ];
  if (first === undefined) return because(words.noReason);
  const title = first.title.charAt(0).toLowerCase() + first.title.slice(1);
  return because(more.length > 0 ? words.andMore(title, more.length) : title);
}
