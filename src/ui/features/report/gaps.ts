import type { Logbook } from '../../../contract/backups/logbook.ts';
import { rangeOfMonth } from '../../../health/logbook/days.ts';
import type { MonthReport, VmMonth } from '../../../health/logbook/month.ts';
import { runsOf, silentHosts } from '../../components/nights/texts.ts';
import { countsText, titleOf } from '../history/failoverWords.ts';
import { texts } from './texts.ts';

const words = texts.gaps;

/** `error`: something was due or was tried, and failed. `warning`: it was never done. `unknown`: the records cannot tell. */
export interface Gap {
  tone: 'error' | 'warning' | 'unknown';
  text: string;
}

/** Everything that a month lacks, in sentences, the worst first. `hasFailover`: the site can restart VMs elsewhere. */
export function gapsOf(month: string, report: MonthReport, logbook: Logbook, hasFailover: boolean): Gap[] {
  const isOver = rangeOfMonth(month).to < logbook.today;
  const as = (tone: Gap['tone'], all: readonly (string | false)[]): Gap[] =>
    all.filter((text) => text !== false).map((text) => ({ tone, text }));
  const naming = (say: (names: string[]) => string, lacks: (vm: VmMonth) => boolean): string | false => {
    const names = report.vms.filter(lacks).map(({ name }) => name);
    return names.length > 0 && say(names);
  };
  const noPoints = (names: string[]): string =>
    `${words.noPoints(names)}${isOver ? ` ${words.mayBeNewer}` : ''}`;
  const failedDrills = report.drillsBegun.length - report.drills.length;
  const { first = '9999', silent, today } = logbook;
  return [
    ...as('error', [
      ...report.vms.flatMap(failuresOf),
      ...[...report.failovers, ...report.drills]
        .filter(({ state, counts }) => state === 'interrupted' || counts.down + counts.refused > 0)
        .map((failover) => words.unfinished(titleOf(failover), failover.begun, countsText(failover.counts))),
      failedDrills > 0 && words.drillsWithoutFailover(failedDrills),
      ...report.updates
        .filter(({ severity }) => severity === 'error')
        .map(({ text, at }) => words.updateStopped(text, at)),
    ]),
    ...as('warning', [
      naming(noPoints, ({ points }) => points === 0),
      naming(words.notVerified, ({ points, verifications }) => points > 0 && verifications.passed === 0),
      naming(words.notBooted, ({ points, testBoots }) => points > 0 && testBoots.passed === 0),
      naming(words.notLocked, ({ points, copies }) => points > 0 && copies.locked === 0),
      hasFailover && report.drills.length + report.drillsBegun.length === 0 && words.noDrill,
      report.updates.length === 0 && words.noUpdate,
    ]),
    ...as('unknown', [
      first > `${month}-01` && (first.startsWith(month) ? words.begins(first) : words.noLogbook),
      silent.length > 0 && silentHosts(silent),
      report.historyFrom !== undefined && words.historyBegins(report.historyFrom),
      !isOver && words.notOver(today),
    ]),
  ];
}

function failuresOf(vm: VmMonth): string[] {
  const failures: string[] = [];
  for (const { repository, nights } of vm.repositories) {
    const missing = nights.filter(({ state }) => state === 'missing');
    const error = missing.findLast(({ why }) => why !== undefined)?.why;
    if (missing.length > 0)
      failures.push(words.nights(vm.name, missing.length, repository, runsOf(nights, 'missing'), error));
    const disks = nights.findLast(({ state }) => state === 'partly')?.why;
    if (disks !== undefined) failures.push(words.lacks(vm.name, disks, runsOf(nights, 'partly')));
  }
  for (const work of ['verifications', 'testBoots', 'copies'] as const) {
    const { lastFailed } = vm[work];
    if (lastFailed !== undefined)
      failures.push(words.failed(words.work[work], vm.name, lastFailed.day, lastFailed.error));
  }
  const lastLate = vm.lateCopies.at(-1);
  if (lastLate !== undefined) failures.push(words.lateCopies(vm.name, vm.lateCopies.length, lastLate));
  return failures;
}
