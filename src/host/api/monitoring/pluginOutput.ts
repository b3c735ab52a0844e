import { type Finding, inSentences } from '../../../contract/finding.ts';
import { isOfFamily } from '../../../contract/findingIds.ts';
import { printable } from '../../../contract/printable.ts';
import { troublesOf } from '../../../health/judge.ts';
import { titleWithHost } from '../../../health/problems/titles.ts';
import { count } from '../../../util/words.ts';
import type { Judged } from '../../agent/health/readHealth.ts';
import { hasOtherHosts, observedVms, vmsOfSelf } from './observed.ts';
import type { pluginCodes } from './pluginCodes.ts';

export interface Verdict {
  state: keyof typeof pluginCodes;
  text: string;
  /** Whole lines, for `--verbose`. */
  details?: string;
  /** Each as `label=value[unit];warn;crit;min;max`. */
  performance?: readonly string[];
}

/** With the performance data, a line of ASCII then fits into the 1024 bytes of older versions of NRPE. */
const longestText = 500;

/** A `|` in a name would begin the performance data, and a line break the long output. */
export const inOneLine = (text: string): string =>
  printable(text.replace(/\s+/g, ' ').trim()).replaceAll('|', '/');

export function pluginLine({ state, text, performance = [] }: Verdict): string {
  const plain = inOneLine(text);
  const shown = plain.length > longestText ? `${plain.slice(0, longestText)}...` : plain;
  return `MINIME ${state} - ${shown}${performance.length === 0 ? '' : ` | ${performance.join(' ')}`}\n`;
}

/** A known problem outranks a part of the state that cannot be read, since it is often the cause. Pure. */
export function verdictOf(judged: Judged): Verdict {
  const performance = performanceOf(judged);
  const all = troublesOf(judged);
  if (all.length === 0) return { state: 'OK', text: summaryOf(judged), performance };
  const known = all.filter((finding) => !isUnread(finding));
  const titles = [
    ...known.map(titleWithHost),
    ...all
      .filter(isUnread)
      .map(
        ({ subject, host, title }) =>
          `Cannot read the section ${subject}${host === judged.self ? '' : ` of ${host}`}: ${title}`,
      ),
  ];
  const isCritical = known.some(({ severity }) => severity === 'error');
  const state = isCritical ? 'CRITICAL' : known.length > 0 ? 'WARNING' : 'UNKNOWN';
  const list = titles.map((title) => title.replace(/\.$/, '')).join('; ');
  return { state, text: titles.length === 1 ? list : `${titles.length} problems: ${list}`, performance };
}

export const isUnread = ({ id }: Finding): boolean => isOfFamily(id, 'section');

/** The long output of a plugin: each problem with its cause and remedy. */
export const pluginDetails = (judged: Judged): string =>
  troublesOf(judged)
    .map((one) => `${one.severity}: ${inOneLine(inSentences({ ...one, title: titleWithHost(one) }))}\n`)
    .join('');

function summaryOf(judged: Judged): string {
  const { status } = judged;
  const { cluster } = status.sections;
  const backedUp = vmsOfSelf(judged).filter(({ coverage }) => coverage === 'backed-up');
  return [
    ...(hasOtherHosts(status)
      ? [`${cluster?.members.filter(({ online }) => online).length} hosts online`]
      : []),
    `${count(observedVms(judged).filter(({ isRunning }) => isRunning).length, 'VM')} running`,
    `${backedUp.length} backed up`,
  ].join(', ');
}

/** Leaves out what is unknown, so that a graph shows a gap and not a zero. */
function performanceOf(judged: Judged): string[] {
  const { status } = judged;
  const { cluster, vms, backups } = status.sections;
  const values: string[] = [];
  const add = (label: string, value: number, unit = '', most?: number): void =>
    void values.push(`${label}=${value}${unit};;;0${most === undefined ? '' : `;${most}`}`);
  const howMany = <T>(items: readonly T[], test: (item: T) => boolean): number => items.filter(test).length;

  if (cluster?.engine === 'running' && hasOtherHosts(status)) {
    const links = cluster.links.flatMap(({ peers }) => peers);
    const [online, up] = [
      howMany(cluster.members, (one) => one.online),
      howMany(links, (one) => one.connected),
    ];
    add('hosts_online', online, '', cluster.members.length);
    if (links.length > 0) add('links_up', up, '', links.length);
  }
  if (vms !== undefined) {
    const all = observedVms(judged);
    const [wanted, running] = [
      howMany(all, (vm) => vm.isWanted),
      howMany(all, (vm) => vm.isRunning === true),
    ];
    const unprotected = howMany(vmsOfSelf(judged), ({ isProtected }) => isProtected === false);
    add('vms_wanted', wanted);
    add('vms_running', running);
    if (hasOtherHosts(status)) add('vms_unprotected', unprotected);
  }
  if (backups !== undefined) {
    const late = howMany(backups.vms, (vm) => vm.late);
    const ages = backups.vms.flatMap(({ last }) =>
      last === undefined ? [] : [(status.at - last.at) / 1000],
    );
    const room = backups.repositories.flatMap(({ free }) => free ?? []);
    add('backups_late', late);
    if (ages.length > 0) add('oldest_backup', Math.round(Math.max(0, ...ages)), 's');
    if (room.length > 0) add('repository_free', Math.min(...room), 'B');
  }
  return values;
}
