import { downSince, durationOf } from '../../../contract/cluster/failover.ts';
import { listed } from '../../../contract/listed.ts';
import { lossInWords } from '../../../contract/vm/replicas.ts';
import type { Incident } from '../../../health/problems/incidents.ts';
import { platformAbilities } from '../../../health/site/abilities.ts';
import type { UnfencedHost } from '../../../health/site/failovers.ts';
import { formatDuration, formatSpan } from '../../components/format.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { momentWord } from '../../components/time/moment.ts';
import { texts } from './texts.ts';

/** Shown while no VM starts because the host is not confirmed to be off. */
export const waitingWords = ({ name, fencing }: UnfencedHost, isOverdue: boolean) =>
  texts.waiting[fencing === 'under-way' && isOverdue ? 'overdue' : fencing](name);

const stateCount = ({ vms }: Incident, ...states: Incident['vms'][number]['state'][]): number =>
  vms.filter(({ state }) => states.includes(state)).length;

const wantedCount = (incident: Incident): number =>
  incident.vms.length - stateCount(incident, 'ruled', 'off');

/** "at 03:12", "yesterday 03:12". */
function atMoment(at: number, now: number): string {
  const word = momentWord(at, now);
  return /^\d/.test(word) ? texts.title.atTime(word) : word;
}

/** The headline, once there is more to report than fencing. */
export function incidentTitle(incident: Incident, now: number): string {
  const { hosts, stage, failover } = incident;
  const words = texts.title;
  const who = listed(hosts);
  const at = failover ? downSince(failover.details?.times ?? failover) : undefined;
  const failed = words.failed(who, at === undefined ? '' : atMoment(at, now));
  const drill = (text: string) => (failover?.drill === true ? words.drill(text) : text);
  switch (stage) {
    case 'restarting':
      return drill(words.restarting(failed, hosts.length, runningText(incident)));
    case 'interrupted':
      return drill(words.interrupted(failed, hosts.length, runningText(incident)));
    case 'waiting':
    case 'gone':
      return words.down(who, hosts.length);
    case 'over':
      return drill(failed);
  }
}

/** "7 of 9 running". Leaves out VMs that need not run. */
const runningText = (incident: Incident): string =>
  texts.title.running(stateCount(incident, 'home', 'away'), wantedCount(incident));

export interface Fact {
  tone: Tone;
  text: string;
}

/** The line under the headline: how the host was fenced, how many VMs run, and how many are down. */
export function incidentFacts(incident: Incident, now: number): Fact[] {
  const words = texts.facts;
  const { failover, stage, hosts } = incident;
  const { times, fencing = {} } = failover?.details ?? {};
  const how = hosts.flatMap((host) => fencing[host] ?? []);
  const began = times && downSince(times);
  const wanted = wantedCount(incident);
  const running = stateCount(incident, 'home', 'away');
  const down = stateCount(incident, 'down');
  const facts: Fact[] = [];
  if (how.length > 0) {
    const text = times?.fenced === undefined ? how.join('; ') : words.fenced(atMoment(times.fenced, now));
    const isFenced = platformAbilities(failover).fencesFirst || times?.fenced !== undefined;
    facts.push({ tone: isFenced ? 'ok' : 'info', text });
  }
  if (stage === 'over' && wanted > 0)
    facts.push({ tone: running === wanted ? 'ok' : 'warning', text: words.runningAgain(running, wanted) });
  // The record also has the VMs that were left off, or belong to a later incident by now.
  const ranNone = wanted === 0 && (failover?.details?.vms.length ?? 0) === 0;
  if (stage === 'over' && ranNone) facts.push({ tone: 'off', text: words.noVms });
  if (down > 0) facts.push({ tone: 'error', text: words.down(down) });
  facts.push(...lossFacts(incident));
  if (began === undefined || times?.ended === undefined) return facts;
  // The failover ends when nothing more can be started now. For the admin, it lasts until the last VM is up.
  if (stateCount(incident, 'down', 'starting', 'waiting') > 0)
    return [...facts, { tone: 'info', text: words.downFor(tookText(Math.max(0, now - began))) }];
  // If the host that took over has failed too, a later failover has started the last VMs.
  const ups = incident.vms.flatMap(({ since }) => (since === undefined ? [] : since - began));
  const total = formatDuration(Math.max((failover && durationOf(failover)) ?? 0, ...ups));
  // The last sign of life is what makes the duration an upper bound of the downtime.
  const isDowntime = wanted > 0 && times.lastSeen !== undefined;
  return [...facts, { tone: 'info', text: isDowntime ? words.downAtMost(total) : words.took(total) }];
}

function lossFacts({ failover }: Incident): Fact[] {
  const losses = failover?.details?.vms.flatMap(({ lostS }) => lostS ?? []) ?? [];
  return losses.length === 0
    ? []
    : [{ tone: 'warning', text: texts.facts.lost(losses.length, lossInWords(Math.max(...losses))) }];
}

/** "39 s", "2 min 58 s". */
export const tookText = (ms: number): string => (ms < 60_000 ? formatSpan(ms) : formatDuration(ms));

/** A longer list would hide what is down. The list of VMs shows them all. */
const mostNames = 5;

/** Where the VMs that moved run now, with a sentence for each host. */
export function placesText({ vms }: Incident): string {
  const moved = vms.filter(({ state }) => state === 'away');
  return [...new Set(moved.map(({ on = '' }) => on))]
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((host) => {
      const all = moved.filter(({ on }) => on === host).map(({ name }) => name);
      const more = all.length - mostNames;
      const names = more > 0 ? [...all.slice(0, mostNames), texts.facts.more(more)] : all;
      return texts.facts.runningOn(host, listed(names));
    })
    .join(' ');
}

/** What comes next, in a sentence or two. `movesHomeAutomatically`: true if the policy moves VMs home automatically. */
export function nextWords(
  incident: Incident,
  { quorate, movesHomeAutomatically }: { quorate: boolean; movesHomeAutomatically: boolean },
): string {
  const { stage, hosts, absent, failover, vms } = incident;
  const words = texts.next;
  switch (stage) {
    case 'waiting':
      return '';
    case 'restarting':
      return words.handledBy(failover?.owner ?? words.anotherHost);
    case 'interrupted':
      return words.interrupted;
    case 'gone':
      if (!quorate) return words.noQuorum;
      return vms.length > 0 ? words.notBegun : words.gone;
    case 'over': {
      const moved = stateCount(incident, 'away') > 0;
      const how = movesHomeAutomatically ? words.homeAutomatically : words.homeByYou;
      const home = moved ? [platformAbilities(failover).movesHome ? how : words.stay] : [];
      const next = failover?.drill === true ? words.afterDrill : words.findOut;
      if (absent.length > 0) return [next(listed(absent), absent.length), ...home].join(' ');
      return moved ? [words.back(listed(hosts), hosts.length), ...home].join(' ') : '';
    }
  }
}
