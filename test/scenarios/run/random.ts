import * as fc from 'fast-check';
import type { Script } from './commands.ts';
import { parseCommands } from './commands.ts';
import { fault } from './faults.ts';
import { type Expectations, violations } from './invariants.ts';
import { outcomeOf } from './outcome.ts';
import { Scenario, type ScenarioCluster, scenarioClusterSchema } from './scenario.ts';
import { downInSilence } from './silence.ts';

/** A cluster and what is done to it. `toString` prints it as the files of a scenario. */
export interface Disaster {
  cluster: unknown;
  commands: string;
}

const journaled = [
  'begun',
  'surveyed',
  'planned',
  'starting',
  'started',
  'failed',
  'hung',
  'handed',
  'ended',
];

const clusters = fc
  .record({
    seed: fc.integer({ min: 1, max: 1000 }),
    hosts: fc.array(fc.constantFrom(8, 12, 24), { minLength: 2, maxLength: 5 }),
    vms: fc.array(
      fc.record({
        host: fc.nat({ max: 4 }),
        memory: fc.constantFrom(0.5, 1, 2, 3),
        vcpus: fc.constantFrom(1, 2),
        cpu: fc.constantFrom(5, 20, 60),
        agent: fc.constantFrom(null, null, 3),
        tier: fc.nat({ max: 2 }),
      }),
      { minLength: 1, maxLength: 7 },
    ),
    readiness: fc.constantFrom(
      { kind: 'started' },
      { kind: 'guest-agent', timeoutS: 20 },
      { kind: 'delay', seconds: 2 },
    ),
    startsPerHost: fc.constantFrom(1, 2, 4),
    startTimeoutS: fc.constantFrom(10, 30),
    hostShutdown: fc.constantFrom('restart-elsewhere', 'migrate', 'leave'),
    guestShutdownMs: fc.constantFrom(2000, 2000, 20_000),
    migrationStepMs: fc.constantFrom(500, 3000),
  })
  .map(({ seed, hosts, vms: drawn, readiness, guestShutdownMs, migrationStepMs, ...failover }) => {
    const vms = withHosts(drawn, hosts).map((vm, index) => ({ name: `vm${index + 1}`, ...vm }));
    return {
      seed,
      timing: { guestShutdownMs, migrationStepMs },
      hosts: hosts.map((memory, index) => ({ name: `n${index + 1}`, memory })),
      vms,
      policy: {
        tiers: [0, 1, 2].map((tier) => ({
          name: `Tier ${tier + 1}`,
          vms: vms.filter((vm) => vm.tier === tier).map(({ name }) => name),
          readiness,
        })),
        failover,
      },
    };
  });

/** Puts each VM on its random host, or on the next one with room. Leaves out VMs for which no host has room. */
function withHosts<T extends { host: number; memory: number }>(
  vms: readonly T[],
  hosts: readonly number[],
): (Omit<T, 'host'> & { host: string })[] {
  const free = hosts.map((memory) => memory * 0.9);
  return vms.flatMap((vm) => {
    const order = hosts.map((_, step) => (vm.host + step) % hosts.length);
    const index = order.find((each) => (free[each] ?? 0) >= vm.memory);
    if (index === undefined) return [];
    free[index] = (free[index] ?? 0) - vm.memory;
    return [{ ...vm, host: `n${index + 1}` }];
  });
}

type Cluster = typeof clusters extends fc.Arbitrary<infer T> ? T : never;

/** Not before every host has its copy of the notification settings. */
const faultsSeconds = { from: 11, to: 80 };
const shortSeconds = 30;
/** A late repair shows whether the admins are told of what stays down. */
const repairSeconds = fc.constantFrom(120, 120, 120, 330);
/** From the repair on. The longest pause between two attempts is five minutes. */
const recoverySeconds = 480;

const events = fc.record({
  repairAt: repairSeconds,
  locks: fc.constantFrom('0', '0', 'none', '20', '90', 'until-boot'),
  shutDown: fc.array(fc.nat({ max: 6 }), { maxLength: 1 }),
  timed: fc.array(
    fc.record({
      half: fc.integer({ min: faultsSeconds.from * 2, max: faultsSeconds.to * 2 }),
      fault,
      isShort: fc.boolean(),
      host: fc.nat({ max: 4 }),
      vm: fc.nat({ max: 6 }),
    }),
    { minLength: 1, maxLength: 6 },
  ),
  triggered: fc.array(
    fc.record({
      line: fc.oneof(
        fc.tuple(fc.constantFrom(...journaled), fc.integer({ min: 1, max: 4 })),
        fc.tuple(fc.constant('any'), fc.integer({ min: 1, max: 30 })),
      ),
      how: fc.constantFrom('kill-owner', 'kill-failover'),
    }),
    { maxLength: 2 },
  ),
  /** VMs that bring down each host that starts them. */
  deadly: fc.array(fc.nat({ max: 6 }), { maxLength: 1 }),
});

function commandsFor(
  { hosts, vms }: Cluster,
  {
    shutDown,
    timed,
    triggered,
    deadly,
    repairAt,
    locks,
  }: typeof events extends fc.Arbitrary<infer T> ? T : never,
): string {
  const host = (index: number): string => hosts[index % hosts.length]?.name ?? '';
  const vm = (index: number): string => vms[index % vms.length]?.name ?? '';
  return [
    `at 0s locks ${locks}`,
    `at 0s set-notifications ${host(0)}`,
    ...shutDown.map((index) => `at 0s vm-power-off ${vm(index)}`),
    ...deadly.map((index) => `after "start ${vm(index)}" +0.3s crash-owner`),
    ...triggered.map(({ line: [step, count], how }) => `when ${step} ${count} ${how}`),
    ...[...timed]
      .sort((a, b) => a.half - b.half)
      .flatMap(({ half, fault: { begin, end }, isShort, ...on }) => [
        `at ${half / 2}s ${begin(host(on.host), vm(on.vm))}`,
        ...(isShort && end !== undefined ? [`at ${half / 2 + shortSeconds}s ${end(host(on.host))}`] : []),
      ]),
    ...repairs(repairAt),
    // Nobody tells the engine when a stall ends: the hosts must notice that themselves.
    `at ${repairAt + 30}s disk-answers`,
    ...afterwards(repairAt),
    `until ${repairAt + recoverySeconds}s`,
    '',
  ].join('\n');
}

/** Repairs everything. */
export const repairs = (seconds: number): string[] =>
  [
    'calm',
    'heal',
    'libvirt-returns',
    'fencing-works',
    'starts-work',
    'repair-disks',
    'pacemaker-works',
    'unmask-agent',
    'boot',
    'start-engine',
    'end-maintenance',
  ].map((name) => `at ${seconds}s ${name}`);

/**
 * By now, hosts and engines that were still stopping during the repair are down and can be started. VMs that crashed
 * too often, or whose hosts failed just after starting them, need an admin's decision. All others must start by
 * themselves. If its disk had stalled, a host takes up to two minutes longer to shut down.
 */
const afterwards = (repairAt: number): string[] => [
  ...['boot', 'start-engine', 'try-again'].map((name) => `at ${repairAt + 120}s ${name}`),
  `at ${repairAt + 180}s boot`,
];

export const disasters: fc.Arbitrary<Disaster> = fc.tuple(clusters, events).map(([cluster, drawn]) => {
  const commands = commandsFor(cluster, drawn);
  return {
    cluster,
    commands,
    toString: () => `\ncluster.json:\n${JSON.stringify(cluster)}\ncommands:\n${commands}`,
  };
});

/**
 * A minute after the repairs, and half a minute after the admin's decisions, most clusters are well again, and the
 * rest of the time would pass without an event.
 */
const looksAtMs = ({ untilMs }: Script): number[] =>
  [60, 150].map((seconds) => untilMs + (seconds - recoverySeconds) * 1000);

/**
 * Runs the scenario. Resolves with the broken rules and the log. `untilWell`: ends it as soon as all hosts are back and
 * no rule is broken. A cluster that is not well always gets the whole time, so a failure can be repeated without this.
 */
export async function survive(
  { cluster, commands }: Disaster,
  { untilWell = false } = {},
): Promise<{ wrong: string[]; log: string[] }> {
  const description = scenarioClusterSchema.parse(cluster);
  const script = parseCommands(commands);
  const scenario = new Scenario(description, script);
  const { engine, hosts } = scenario.cluster;
  const broken = async (): Promise<string[]> => {
    const since = scenario.clock.now() - scenario.now;
    const outcome = await outcomeOf(scenario.cluster);
    const expected = expectations(description, script, since);
    return [...violations(scenario, outcome, expected), ...downInSilence(scenario, outcome, expected)];
  };
  const isWell = async (): Promise<boolean> => {
    const isBack = [...hosts.values()].every(({ boot }) => boot?.booted === true && engine.hasQuorum(boot));
    return isBack && (await broken()).length === 0;
  };
  try {
    await scenario.run(untilWell ? looksAtMs(script) : [], isWell);
    return { wrong: await broken(), log: scenario.lines };
  } finally {
    scenario.cluster.close();
  }
}

/** While these last, the owner of a failover may be unable to write its journal. */
const journalFaults = ['fill-disk', 'unreadable-disk', 'read-only-disk', 'stall-disk', 'lose-disk'];

function expectations({ vms }: ScenarioCluster, { timed }: Script, since: number): Expectations {
  const named = (...names: string[]): string[] =>
    timed.flatMap(({ action: { name, given } }) => (names.includes(name) ? given.slice(0, 1) : []));
  const shutDown = named('vm-power-off');
  return {
    wanted: vms.map(({ name }) => name).filter((name) => !shutDown.includes(name)),
    shutDown,
    journalsLost: named(...journalFaults).length > 0,
    since,
  };
}
