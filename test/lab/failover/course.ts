import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type ClusterEvent, mergeEvents } from '../../../src/contract/cluster/events.ts';
import type { FailoverRecord, FailoverVm } from '../../../src/contract/cluster/failover.ts';
import { readJournal } from '../../../src/host/cluster/history/journal.ts';
import { parseCommands } from '../../scenarios/run/commands.ts';
import { outcomeOf } from '../../scenarios/run/outcome.ts';
import { bootOf, Scenario, scenarioClusterSchema } from '../../scenarios/run/scenario.ts';
import type { PolicyChange } from './policy.ts';
import { type Site } from './site.ts';
import { homes, vmNames } from './vms.ts';

/** What happened to hosts and their VMs. */
interface Happening {
  records: FailoverRecord[];
  events: ClusterEvent[];
}

/** Since the site's `begin`. */
async function readHappening({ console: console_, clusterId, since }: Site): Promise<Happening> {
  const { hosts } = await console_.snapshot();
  const histories = hosts.flatMap(({ sections }) => sections.history ?? []);
  const ids = histories.flatMap(({ failovers }) =>
    failovers.filter(({ begun }) => begun >= since).map(({ id }) => id),
  );
  const asked = [...new Set(ids)].map((id) => console_.call('history.get', { clusterId, id }));
  const events = mergeEvents(...histories.map((history) => history.events));
  return {
    records: (await Promise.all(asked)).map(({ record }) => record),
    events: events.filter(({ at }) => at >= since),
  };
}

/**
 * True for a link that did not answer for a moment. Corosync reports that after a second, so it happens on a busy
 * machine.
 */
const isBlip = ({ at, until, count = 1 }: ClusterEvent): boolean =>
  until !== undefined && (count > 1 || until - at < 5000);

/**
 * The decisions in their order, one line each. Leaves out times and reasons, because they contain figures
 * that differ between machines. The rest must be the same on real and on embedded hosts.
 */
function courseOf(host: string, { records, events }: Happening): string[] {
  const own = events.filter((event) => event.host === host);
  const links = events.filter(
    (event) =>
      event.kind === 'link-lost' && event.subject?.split(' ').includes(host) === true && !isBlip(event),
  );
  return [
    // Sorted by name: several hosts note them at about the same time.
    `${host}: ${[...new Set(own.map(({ kind }) => kind))].toSorted().join(', ')}`,
    ...links
      .map(({ subject, until }) => `lost ${subject}${until === undefined ? '' : ', for a time'}`)
      .toSorted(),
    ...records
      .filter(({ failed }) => failed.includes(host))
      .toSorted((a, b) => a.times.begun - b.times.begun)
      .flatMap(courseOfRecord),
  ];
}

/** Shown as the same outcome: which one it is depends on whether libvirt or Minime times out first. */
const givenUp: ReadonlySet<string> = new Set(['failed', 'hung']);

/** Whether a definition was handed over only at a later attempt depends on when the disk was repaired. */
const laterHandedOver = 'definition-not-handed-over';

function courseOfRecord({ kind, failed, times, fencing, vms, findings }: FailoverRecord): string[] {
  const nameOf = (subject = ''): string => vms.find(({ uuid }) => uuid === subject)?.name ?? subject;
  const steps = Object.entries(times).toSorted(([, a = 0], [, b = 0]) => a - b);
  const starts = vms
    .flatMap(({ name, attempts }) => attempts.map((attempt) => ({ ...attempt, name })))
    .toSorted((a, b) => a.startedAt - b.startedAt);
  return [
    // Of hosts that are lost together, any may be the first.
    `${kind} of ${failed.toSorted().join(' ')}: ${steps.map(([step]) => step).join(', ')}`,
    `fenced: ${Object.keys(fencing).toSorted().join(' ')}`,
    `started: ${starts.map(({ name, host, outcome = '' }) => `${name} on ${host} ${givenUp.has(outcome) ? 'given up' : outcome}`).join(', ')}`,
    ...vms.map(courseOfVm).toSorted(),
    ...findings
      .filter(({ id }) => id !== laterHandedOver)
      .map(({ id, severity, host, subject }) => [severity, id, nameOf(subject), host].join(' '))
      .toSorted(),
  ];
}

function courseOfVm({ name, tierName, planned, outcome, host, handedOver }: FailoverVm): string {
  const plan = planned === undefined ? 'not planned' : `planned ${planned.position} on ${planned.host}`;
  const end = host === undefined ? outcome : `${outcome} on ${host}`;
  return `${name} (${tierName}): ${plan}, ${end}${handedOver ? ', handed over' : ''}`;
}

interface CourseOptions extends Pick<PolicyChange, 'preferred' | 'failover'> {
  /**
   * Memory of embedded hosts in GiB, if it matters. Their VMs have 1 GiB each, and 0.5 GiB must stay free.
   */
  memory?: Record<string, number>;
  /**
   * `elsewhere`: the current load decides which other host gets a VM, so the host is not compared.
   * `anywhere`: the same, but the failed host is back and can get VMs too. The number of failed attempts then
   * depends on how long it took to boot, so only one is shown.
   */
  placed?: 'as-planned' | 'elsewhere' | 'anywhere';
}

/**
 * What happened to `host` since the site's `begin`, and what happens to it on embedded hosts in virtual time,
 * in a similar cluster that runs a scenario script. If there are several scripts, they differ in a moment
 * that cannot be controlled on real hosts. Then the one with the same result is used, or the first if none
 * matches.
 */
export async function compareWithEmbedded(
  site: Site,
  host: string,
  scripts: string | readonly string[],
  { placed = 'as-planned', ...policy }: CourseOptions = {},
): Promise<{ real: string[]; embedded: string[] }> {
  const any = site.hostNames.filter((name) => name !== host || placed === 'anywhere');
  const hosts = new RegExp(`\\b(${any.join('|')})\\b`, 'g');
  const shown = (course: string[]): string[] =>
    placed === 'as-planned'
      ? course
      : course
          .map((line) => line.replaceAll(hosts, 'a host'))
          .map((line) => (placed === 'anywhere' ? firstFailedStartOnly(line) : line));
  const courses: string[][] = [];
  for (const commands of [scripts].flat())
    courses.push(shown(await embeddedCourse(site.hostNames, host, policy, commands)));
  let real: string[] = [];
  let happening: Happening = { records: [], events: [] };
  // The last events of a host may take a moment to arrive. If it missed them, it notes them with its next sync.
  for (const end = Date.now() + 180_000; Date.now() < end; await delay(1000)) {
    happening = await readHappening(site);
    real = shown(courseOf(host, happening));
    const same = courses.find((embedded) => isDeepStrictEqual(real, embedded));
    if (same !== undefined) return { real, embedded: same };
  }
  // The test shows that the courses differ. This shows why.
  console.log(JSON.stringify(happening, null, 1));
  return { real, embedded: courses[0] ?? [] };
}

/**
 * Keeps only the first failed start of each VM: `started: a on a host given up, a on a host unknown, a on a
 * host running` loses the second one.
 */
function firstFailedStartOnly(line: string): string {
  const tried = new Set<string>();
  const isNew = (start: string): boolean => {
    const [, vm] = /(\S+) on a host (?:given up|unknown)$/.exec(start) ?? [];
    if (vm === undefined) return true;
    const known = tried.has(vm);
    tried.add(vm);
    return !known;
  };
  return line.split(', ').filter(isNew).join(', ');
}

async function embeddedCourse(
  hostNames: readonly string[],
  host: string,
  { preferred = {}, failover = {}, memory = {} }: CourseOptions,
  commands: string,
): Promise<string[]> {
  const description = scenarioClusterSchema.parse({
    hosts: hostNames.map((name) => ({ name, memory: memory[name] })),
    vms: Object.entries(homes).flatMap(([home, names]) => names.map((name) => ({ name, host: home }))),
    policy: {
      tiers: [
        { name: 'First', vms: ['db'] },
        { name: 'Rest', vms: vmNames.filter((vm) => vm !== 'db') },
      ],
      vms: Object.fromEntries(
        Object.entries(preferred).map(([vm, host]) => [vm, { preferredHosts: [host] }]),
      ),
      failover,
    },
  });
  const scenario = new Scenario(description, parseCommands(commands));
  await scenario.run();
  const { cluster } = scenario;
  try {
    const since = scenario.clock.now() - scenario.now;
    const journals = await Promise.all(
      hostNames.map((name) => readJournal(cluster.program(bootOf(cluster, name)).host)),
    );
    const events = mergeEvents(...journals.map((journal) => journal.events));
    return courseOf(host, {
      records: (await outcomeOf(cluster)).records.map(({ record }) => record),
      events: events.filter(({ at }) => at >= since),
    });
  } finally {
    cluster.close();
  }
}
