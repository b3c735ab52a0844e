import type { Leaving, SiteStopRequest } from '../../../src/contract/cluster/pause.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { listed } from '../../../src/contract/listed.ts';
import { minuteMs } from '../../../src/util/units.ts';
import { count } from '../../../src/util/words.ts';
import { ask, clusterSeenBy, type MemberSession } from '../clusters/ask.ts';
import { isOnline } from '../clusters/clusterRef.ts';
import type { OperationContext } from '../operations/operations.ts';
import { until } from './until.ts';

/** The host waits up to 25 s for those that do not answer. */
const tellMs = minuteMs;
/** After its time is up, a host still has to stop its services. */
const powerOffMs = 5 * minuteMs;

interface SiteStopOrder {
  /** All hosts of the site, by name. */
  hosts: readonly string[];
  /** Those that are connected. */
  members: readonly MemberSession[];
  request: SiteStopRequest;
}

/**
 * Tells the hosts to stop the site, and follows each until it no longer answers. The stop does not need the
 * console once they know. Rejects if a connected host stays up.
 */
export async function runSiteStop(order: SiteStopOrder, operation: OperationContext): Promise<void> {
  const { hosts, members, request } = order;
  const { step, finding, signal } = operation;
  for (const name of hosts)
    step(name, { host: name, title: 'Shut down its VMs, and power off', state: 'running' });
  /** The hosts that were seen to stop with the site. */
  const begun = new Set<string>();
  /** Undefined while the hosts are being told. */
  let untold: Map<string, ErrorInfo | undefined> | undefined;
  const isUp = ({ session }: MemberSession): boolean => isOnline(session.view());
  const shown = new Map<string, string>();
  const isOver = (): boolean => {
    for (const member of members) {
      const { name } = member;
      const leaving = clusterSeenBy(member)?.leaving;
      if (leaving?.forcedAt !== undefined) begun.add(name);
      const isKnown = begun.has(name) || untold?.has(name) === false;
      const detail = isUp(member) ? progressOf(leaving) : 'It no longer answers.';
      if (isKnown && shown.get(name) !== detail)
        step(name, { detail, state: isUp(member) ? 'running' : 'done' });
      if (isKnown) shown.set(name, detail);
    }
    return untold !== undefined && members.every((one) => !isUp(one) || !shown.has(one.name));
  };
  const telling = tell(order, begun).then((rest) => {
    untold = rest;
    for (const name of hosts) {
      if (rest.has(name)) {
        step(name, { state: 'failed', detail: 'It was not told.' });
        finding({
          id: 'host-unreachable',
          severity: 'warning',
          host: name,
          title: `${name} was not told to shut down.`,
          cause: rest.get(name)?.message ?? 'It does not answer.',
          remedy: 'If it is on, run "vmcl site stop" there, or shut it down by hand.',
        });
      } else if (members.every((one) => one.name !== name)) {
        step(name, { state: 'done', detail: 'It was told.' });
        finding({
          id: 'site-stopping',
          severity: 'warning',
          host: name,
          title: `${name} was told to shut down, but is not connected to this console.`,
          remedy: 'Check yourself that it is off before you cut its power.',
        });
      }
    }
  });
  const withinMs = minuteMs * Math.ceil(request.withinS / 60) + powerOffMs;
  await until(isOver, { withinMs, signal }, 'Not all hosts have powered off.');
  await telling;
  const left = members.filter(isUp).map(({ name }) => name);
  if (left.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      message: `The site is not off: ${listed(left)} did not take the order.`,
      remedy: 'Fix the cause that is given for each host, and shut the site down again.',
    });
}

/**
 * One host tells all others. Those that it cannot reach are told directly, since the network between the hosts
 * may be what has failed. Resolves with the hosts that know nothing, and their errors. Never rejects.
 */
async function tell(
  { hosts, members, request }: SiteStopOrder,
  begun: ReadonlySet<string>,
): Promise<Map<string, ErrorInfo | undefined>> {
  const untold = new Map<string, ErrorInfo | undefined>(hosts.map((name) => [name, undefined]));
  for (const { name, session } of members) {
    if (!untold.has(name) || begun.has(name)) continue;
    try {
      const answer = await ask(session, 'site.stop', request, { timeoutMs: tellMs });
      for (const host of hosts) if (!answer.untold.includes(host)) untold.delete(host);
    } catch (error) {
      untold.set(name, toErrorInfo(error));
    }
  }
  // A host with few VMs may be off before it has answered.
  for (const name of begun) untold.delete(name);
  return untold;
}

function progressOf(leaving: Leaving | undefined): string {
  if (leaving?.stage === 'done') return 'Its VMs are off. It waits for the other hosts, and powers off.';
  if (leaving?.stage === 'replicas') return 'Its VMs are off. It sends their last writes to the replicas.';
  return leaving?.running ? `It waits for ${count(leaving.running, 'VM')} to shut down.` : 'It has begun.';
}
