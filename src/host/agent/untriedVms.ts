import type { Finding } from '../../contract/finding.ts';
import { namesOf } from '../../health/coverage/risk.ts';
import { minuteMs } from '../../util/units.ts';
import { policyForFailover } from '../cluster/policy/policyInForce.ts';
import { readUntriedVms, writeUntriedVms } from '../cluster/run-files/untriedVms.ts';
import type { Host } from '../host.ts';
import { vmsToTry } from '../protection/trials/offer.ts';

export const untriedLookMs = 5 * minuteMs;
const patienceMs = 30 * minuteMs;
const answerMs = 15_000;

/** Trials give way to all other work, so they may never happen. Call it every `untriedLookMs`. */
export async function reportUntriedVms(host: Host, self: string): Promise<void> {
  const [vms, before] = await Promise.all([untriedVms(host, self), readUntriedVms(host)]);
  if (vms.length + Object.keys(before.looks).length === 0) return;
  const looksAt = (uuid: string): number => before.looks[uuid] ?? 0;
  const late = vms.filter(({ uuid }) => looksAt(uuid) * untriedLookMs >= patienceMs);
  await writeUntriedVms(host, {
    looks: Object.fromEntries(vms.map(({ uuid }) => [uuid, looksAt(uuid) + 1])),
    problems: late.length === 0 ? [] : [notTried(namesOf(late), self)],
  });
}

/** Without VMs that the policy keeps from all other hosts. */
async function untriedVms(host: Host, self: string): Promise<{ uuid: string; name: string }[]> {
  // An engine or a host that does not answer is a problem of its own.
  const { members } = await host.engine.state().catch(() => ({ members: [] }));
  const others = members.flatMap(({ name, online }) => (online && name !== self ? name : []));
  if (others.length === 0) return [];
  const { policy } = await policyForFailover(host);
  let vms = (await vmsToTry(host)).vms.filter(
    ({ uuid }) => policy.rules.vms[uuid]?.allowedHosts?.some((name) => others.includes(name)) !== false,
  );
  for (const name of others) {
    if (vms.length === 0) break;
    const survey = await host.peers.call(name, 'survey', {}, { timeoutMs: answerMs }).catch(() => undefined);
    const tried = new Set(survey?.trials?.map(({ uuid }) => uuid));
    vms = vms.filter(({ uuid }) => !tried.has(uuid));
  }
  return vms;
}

const notTried = (names: string, host: string): Finding => ({
  id: 'vms-untried',
  severity: 'warning',
  host,
  title: `${names}: no other host has made a trial start, so a failover may fail`,
  cause: 'A host tries no VM while it is short of memory, or busy with backups or moves.',
  remedy: 'If neither is so, look for "trial start" in the logs of the other hosts.',
});
