import type { Expectations } from './invariants.ts';
import type { Outcome } from './outcome.ts';
import type { Scenario } from './scenario.ts';

/** Two minutes, the time until a host looks again, and what a failover may take before it gives a VM up. */
const patienceMs = 180_000;
/** Mails that leave the admins believing that nothing is down, or soon will be. */
const reassuring = /takes over|continues the failover|(are|is) running( again)?\.$|can reach you/;

/**
 * Wanted VMs that were down for minutes while a host had an agent, without any mail that tells of trouble. Empty if
 * nobody set up notifications, or if the policy leaves the VMs of a host that was shut down off.
 */
export function downInSilence(
  scenario: Scenario,
  { vms }: Outcome,
  { wanted, since }: Expectations,
): string[] {
  const { script, lines, description } = scenario;
  const did = (...names: string[]): boolean => script.timed.some(({ action }) => names.includes(action.name));
  if (!did('set-notifications')) return [];
  if (description.policy.failover?.hostShutdown === 'leave' && did('shutdown', 'reboot', 'soft-reboot'))
    return [];
  const alarm = lines.find((line) => line.includes(' e-mail to ') && !reassuring.test(line));
  const toldAt = alarm === undefined ? scenario.now : Number.parseFloat(alarm) * 1000;
  const agents = agentTimes(lines, description.hosts);
  // After each further fault, and each boot, the hosts wait for something else, and have their two minutes again.
  const changes = lines
    .filter((line) => /^ *\S+ +(> |n\d+ +is switched on)/.test(line))
    .map((line) => Number.parseFloat(line) * 1000);
  return vms
    .filter(({ name }) => wanted.includes(name))
    .flatMap(({ name, runs }) =>
      runs.flatMap(({ to }, index) => {
        if (to === undefined) return [];
        const from = to - since;
        const until = Math.min(toldAt, (runs[index + 1]?.from ?? Number.POSITIVE_INFINITY) - since);
        const later = changes.filter((at) => at > from && at < until);
        const waits = [from, ...later].map((begin, next) => ({ begin, end: later[next] ?? until }));
        const isWatched = waits.some(({ begin, end }) =>
          agents.some((one) => Math.min(one.to, end) - Math.max(one.from, begin) > patienceMs),
        );
        return isWatched ? [`${name} was down from ${from} until ${until}, and no mail told of it`] : [];
      }),
    );
}

/** The periods in which one and the same agent ran. */
function agentTimes(
  lines: readonly string[],
  hosts: readonly { name: string }[],
): { from: number; to: number }[] {
  const periods: { from: number; to: number }[] = [];
  const running = new Map(hosts.map(({ name }) => [name, { from: 0, to: Number.POSITIVE_INFINITY }]));
  periods.push(...running.values());
  for (const line of lines) {
    const [, seconds, host = '', text = ''] = /^ *(\S+) +(n\d+) +(.*)$/.exec(line) ?? [];
    const at = Number(seconds) * 1000;
    const period = running.get(host);
    const ends = /^(loses its power|crashes|is reset|begins (to shut|a soft)|the agent (is killed|ends))/;
    if (period !== undefined && ends.test(text)) period.to = Math.min(period.to, at);
    if (text !== 'is switched on') continue;
    const next = { from: at, to: Number.POSITIVE_INFINITY };
    running.set(host, next);
    periods.push(next);
  }
  return periods;
}
