import { initialPolicy, type Policy, type ReadinessCondition } from '../../src/contract/cluster/policy.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import type { EsxiDescription } from '../../src/embedded/esxi/description.ts';
import { defaultSwitches, type EsxiSwitches } from '../../src/embedded/esxi/switches.ts';
import { drawsOf } from '../../src/embedded/world/load.ts';

const weights = {
  'power cut': 8,
  'network lost': 2,
  'storage lost': 2,
  'both lost': 3,
  'hostd hangs': 2,
  'SSH off': 1,
  'hidden from the keeper': 1,
  maintenance: 1,
  'planned stop': 1,
  'board silent': 1,
  'answers lost': 1,
  'start asks': 1,
  'start fails': 1,
  'vmx damaged': 1,
  'VM shut down': 3,
  'VM powered off': 1,
  'VM crashes': 2,
  'confirmed off': 1,
  'keeper dies': 5,
  'keeper cut off': 1,
};
export type FaultKind = keyof typeof weights;
const kinds = Object.entries(weights).flatMap(([kind, weight]) =>
  Array<FaultKind>(weight).fill(kind as FaultKind),
);

export interface Fault {
  kind: FaultKind;
  /** Since the fault before it. */
  afterMs: number;
  /** Undefined: until the admin repairs everything. */
  lastsMs: number | undefined;
  host: string;
  vm: string;
}

export interface DisasterVm {
  name: string;
  host: string;
  datastore: string;
  memory: number;
  autostart: boolean;
  running: boolean;
  tools: boolean;
  /** Empty, or what takes its locks away. */
  settings: Record<string, string>;
  tier: number;
}

export interface Disaster {
  site: EsxiDescription & { vms: DisasterVm[] };
  switches: EsxiSwitches;
  boards: string[];
  bootMs: number;
  policy: Policy;
  faults: Fault[];
}

export const hasLocks = ({ settings }: DisasterVm): boolean => Object.keys(settings).length === 0;

const withoutLocks: Record<string, string>[] = [
  { 'scsi0:0.sharing': 'multi-writer' },
  { 'disk.locking': 'FALSE' },
];
const readiness: ReadinessCondition[] = [
  { kind: 'started' },
  { kind: 'delay', seconds: 12 },
  { kind: 'guest-agent', timeoutS: 30 },
];

/** Any further switch has a draw of its own, so that adding one changes nothing else in a numbered disaster. */
const firstSwitches: (keyof EsxiSwitches)[] = [
  'lockedVmxIsInvalid',
  'asksIfMoved',
  'onWhileAsking',
  'invalidWithoutStorage',
  'answersLostLock',
  'marksCleanShutdown',
  'marksPowerOff',
  'slowNfsLocks',
  'lateChanges',
  'hardStopResetsTracking',
  'freeLicenceReads',
];

/** The same seed and number always give the same disaster. */
export function disasterOf(seed: number, number: number): Disaster {
  const draw = drawsOf(0, uuidOf(`${seed} ${number}`));
  const below = (limit: number): number => Math.floor(draw() * limit);
  const oneOf = <T>(all: readonly T[]): T => all[below(all.length)] as T;
  const some = <T>(least: number, most: number, make: (index: number) => T): T[] =>
    Array.from({ length: least + below(most - least + 1) }, (_, index) => make(index));
  const hosts = some(2, 3, (index) => `e${index + 1}`);
  // Most of it happens to one host, so that faults meet.
  const aHost = (): string => (draw() < 0.4 ? 'e1' : oneOf(hosts));
  const vms = some(2, 5, (index): DisasterVm => {
    const host = aHost();
    return {
      ...{ name: `vm${index}`, host, memory: oneOf([1, 1, 2]), tier: below(3) },
      datastore: host === 'e1' && draw() < 0.08 ? 'local' : 'shared',
      ...{ autostart: draw() < 0.35, running: draw() < 0.9, tools: draw() < 0.8 },
      settings: draw() < 0.2 ? oneOf(withoutLocks) : {},
    };
  });
  const tiers = [0, 1, 2].map((tier) => ({
    name: `Tier ${tier + 1}`,
    vms: vms.flatMap((vm) => (vm.tier === tier ? uuidOf(vm.name) : [])),
    readiness: oneOf(readiness),
  }));
  return {
    site: {
      hosts: hosts.map((name) => ({ name, memory: name === 'e1' ? 32 : oneOf([6, 8, 32, 32]) })),
      datastores: [
        { name: 'shared', type: oneOf(['vmfs', 'vmfs', 'vmfs', 'nfs', 'nfs41'] as const) },
        { name: 'local', hosts: ['e1'] },
      ],
      vms,
    },
    switches: Object.fromEntries(
      [...new Set([...firstSwitches, ...Object.keys(defaultSwitches)])].map((name, index) => [
        name,
        (index < firstSwitches.length ? draw : drawsOf(0, uuidOf(`${seed} ${number} ${name}`)))() < 0.5,
      ]),
    ) as EsxiSwitches,
    boards: hosts.filter(() => draw() < 0.5),
    bootMs: oneOf([35_000, 60_000, 120_000]),
    policy: {
      ...initialPolicy,
      tiers,
      failover: { ...initialPolicy.failover, startsPerHost: oneOf([1, 4]) },
    },
    faults: some(1, 7, (index) => ({
      kind: index === 1 ? oneOf(['power cut', 'both lost', 'network lost'] as const) : oneOf(kinds),
      afterMs: below(oneOf([3000, 30_000, 60_000])),
      lastsMs: draw() < 0.5 ? undefined : below(oneOf([10_000, 60_000, 120_000])),
      host: aHost(),
      vm: oneOf(vms).name,
    })),
  };
}
