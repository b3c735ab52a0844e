import { defaultSwitches } from '../../../src/embedded/esxi/switches.ts';
import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import type { Dice } from './dice.ts';

/** The plainest site has n1 to n3, and web runs on n3 from a shared disk. These are the chances of each difference. */
const ofAnySite: Record<string, number> = {
  /** Of web. */
  local: 0.45,
  autostart: 0.6,
  /** A second VM, on n1. */
  db: 0.25,
  /** The VM db is in an earlier tier than the others. */
  tiers: 0.1,
  single: 0.08,
  /** A Linux host that web does not need was shut down a while ago. */
  degraded: 0.12,
  /** The storage shows no host the image locks of another. */
  'no-locks': 0.3,
  /** A job backs up every three minutes, and keeps only the last restore point. */
  job: 0.25,
  /** The judge goes on watching a site that looks well. */
  watched: 0.05,
  /** The admin takes a silent host for dead without a look at it, and switches on hosts that should stay off. */
  careless: 0.15,
  /** The guests on KVM have agents, so they are watched, and may hang. */
  agents: 0.2,
  /** Each VM has the rule that restarts a guest that hangs. */
  'restart-hung': 0.6,
};

/** These hosts have too little memory for web, if that begins on n3. */
const ofKvmClusters: Record<string, number> = { 'small-n1': 0.12, 'small-n2': 0.08 };

/** With `esxi`, there are e1 and e2 too, and web runs on e1. */
const ofEsxi: Record<string, number> = {
  protected: 0.75,
  boards: 0.55,
  'to-kvm': 0.3,
  /** A second VM, on e1. */
  app: 0.25,
  /** The move of web is prepared. */
  ready: 0.35,
  nfs: 0.2,
  free: 0.2,
  untracked: 0.15,
  'no-tools': 0.1,
  'slow-guest': 0.05,
  /** Each turns one assumption about ESXi round. */
  ...Object.fromEntries(Object.keys(defaultSwitches).map((name) => [`flip-${name}`, 0.15])),
};

/** With `replica`, web has a local disk, and a replica of it. */
const ofReplicas: Record<string, number> = {
  replica: 1,
  local: 1,
  single: 0,
  'shares-nothing': 0.6,
  /** There is a witness in place of n2. */
  witness: 0.25,
};

const ofEsxiReplicas: Record<string, number> = {
  replica: 1,
  local: 1,
  protected: 1,
  boards: 0.8,
  'replica-on-kvm': 0.35,
  'shares-nothing': 0.3,
};

export const drawKind = (dice: Dice): string =>
  dice.pick(['esxi', 'esxi', 'plain', 'plain', 'replica', 'esxi-replica']);

export function drawTraits(dice: Dice, kind: string): string[] {
  const chances = kind.startsWith('esxi')
    ? { esxi: 1, ...ofAnySite, ...ofEsxi, ...(kind !== 'esxi' && ofEsxiReplicas) }
    : { ...ofAnySite, ...ofKvmClusters, ...(kind === 'replica' && ofReplicas) };
  return Object.entries(chances).flatMap(([trait, chance]) => (dice.chance(chance) ? trait : []));
}

export const smallHosts = (traits: readonly string[]): string[] =>
  traits.includes('single') || traits.includes('esxi')
    ? []
    : ['n1', 'n2'].filter((host) => traits.includes(`small-${host}`));

export function describeSite(traits: readonly string[]): Parameters<typeof VmwareSite.run>[0] {
  const unknown = traits.find(
    (trait) =>
      trait !== 'esxi' &&
      !(trait in { ...ofAnySite, ...ofKvmClusters, ...ofEsxi, ...ofReplicas, ...ofEsxiReplicas }),
  );
  if (unknown !== undefined) throw new Error(`No site has the trait "${unknown}".`);
  const has = (trait: string): boolean => traits.includes(trait);
  const [single, witness] = [has('single'), has('witness')];
  const web = { name: 'web', autostart: has('autostart') };
  const agent = has('agents') ? 5 : null;
  const linux = {
    single,
    sharesNothing: has('shares-nothing'),
    witness,
    memory: Object.fromEntries(smallHosts(traits).map((host) => [host, 5])),
    hosts: single ? ['n1'] : witness ? ['n1', 'n3'] : ['n1', 'n2', 'n3'],
    spare: single ? ['n2', 'n3'] : witness ? [] : ['n4'],
    vms: [
      ...(has('esxi')
        ? []
        : [
            {
              ...web,
              agent,
              memory: smallHosts(traits).length > 0 ? 6 : 1,
              host: single ? 'n1' : 'n3',
              local: has('local'),
            },
          ]),
      ...(has('db') ? [{ name: 'db', host: 'n1', agent, local: has('shares-nothing') }] : []),
    ],
  };
  const timing = { diskCopyMs: 20_000 };
  if (!has('esxi')) return { linux, timing, hosts: [], datastores: [] };
  return {
    linux,
    timing,
    hosts: ['e1', 'e2'].map((name) => ({ name, freeLicence: has('free') })),
    datastores: [
      { name: 'shared', type: has('nfs') ? 'nfs' : 'vmfs' },
      { name: 'local-e1', hosts: ['e1'] },
      { name: 'local-e2', hosts: ['e2'] },
    ],
    vms: [
      {
        ...web,
        host: 'e1',
        datastore: has('local') ? 'local-e1' : 'shared',
        tools: !has('no-tools'),
        tracking: !has('untracked'),
      },
      ...(has('app') ? [{ name: 'app', host: 'e1' }] : []),
    ],
  };
}
