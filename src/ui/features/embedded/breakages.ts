import type { EmbeddedAction, EmbeddedSite } from '../../../contract/console-api/embedded.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

/** One way to break something, as offered to the admin. */
export interface Breakage {
  label: string;
  action: EmbeddedAction;
  /** What the admin can watch, shown after the action. */
  watch: string;
}

export type EmbeddedHost = Pick<EmbeddedSite['hosts'][number], 'name' | 'power'>;
export type EmbeddedVm = EmbeddedSite['vms'][number];

const { power: words, hostBreakages: ofHosts, vmBreakages: ofVms } = texts;

export const powerWords: Record<EmbeddedHost['power'], { tone: Tone; word: string }> = {
  on: { tone: 'ok', word: words.on },
  booting: { tone: 'working', word: words.booting },
  off: { tone: 'off', word: words.off },
};

/** The first thing to try with a host: one click is enough to cause a failover. */
export function powerOf({ name: host, power }: EmbeddedHost): Breakage {
  return power === 'off'
    ? { label: words.boot(host), action: { kind: 'boot-host', host }, watch: words.bootWatch(host) }
    : { label: words.kill(host), action: { kind: 'kill-host', host }, watch: words.killWatch(host) };
}

interface BreakageTexts {
  label: string;
  watch: (name: string) => string;
}

const breakageOf =
  (name: string) =>
  ({ label, watch }: BreakageTexts, action: EmbeddedAction): Breakage => ({
    label,
    action,
    watch: watch(name),
  });

/** Everything else that can happen to a host that is on. */
export function hostBreakages(host: string): Breakage[] {
  const breakage = breakageOf(host);
  return [
    breakage(ofHosts.crash, { kind: 'crash-host', host }),
    breakage(ofHosts.shutDown, { kind: 'shut-down-host', host }),
    breakage(ofHosts.cutLink0, { kind: 'cut-link', host, link: 0 }),
    breakage(ofHosts.cutLink1, { kind: 'cut-link', host, link: 1 }),
    breakage(ofHosts.cutOff, { kind: 'partition', hosts: [host] }),
    breakage(ofHosts.fillDisk, { kind: 'quorum-disk', host, becomes: 'full' }),
    breakage(ofHosts.lockDisk, { kind: 'quorum-disk', host, becomes: 'read-only' }),
    breakage(ofHosts.damageDisk, { kind: 'quorum-disk', host, becomes: 'unreadable' }),
    breakage(ofHosts.removeDisk, { kind: 'quorum-disk', host, becomes: 'gone' }),
    breakage(ofHosts.fillStorage, { kind: 'vm-storage', host, becomes: 'full' }),
    breakage(ofHosts.intruder, { kind: 'intruder', host }),
    breakage(ofHosts.breakFencing, { kind: 'fencing', host, works: false }),
    breakage(ofHosts.removeBridge, { kind: 'bridge', host, becomes: 'missing' }),
    breakage(ofHosts.pullUplink, { kind: 'uplink', host, works: false }),
    breakage(ofHosts.hangHypervisor, { kind: 'hypervisor', host, answers: false }),
  ];
}

/** The simulation applies these to the shared storage, so they would do nothing to hosts that have none. */
const ofSharedStorage: readonly EmbeddedAction['kind'][] = [
  'quorum-disk',
  'vm-storage',
  'intruder',
  'tamper-definition',
];

export const needsSharedStorage = ({ action }: Breakage): boolean => ofSharedStorage.includes(action.kind);

export function esxiPowerOf({ name: host, power }: EmbeddedHost): Breakage {
  const action = { kind: 'esxi', host, part: 'power', works: power === 'off' } as const;
  return action.works
    ? { label: words.boot(host), action, watch: words.esxiBootWatch(host) }
    : { label: words.kill(host), action, watch: words.esxiKillWatch(host) };
}

export const esxiBreakages = (host: string): Breakage[] =>
  (['network', 'storage', 'hostd'] as const).map((part) =>
    breakageOf(host)(texts.esxiBreakages[part], { kind: 'esxi', host, part, works: false }),
  );

export function vmBreakages({ uuid: vm, name, state }: EmbeddedVm): Breakage[] {
  const breakage = breakageOf(name);
  return [
    ...(state === 'running'
      ? [
          breakage(ofVms.hangGuest, { kind: 'guest', vm, becomes: 'hung' }),
          breakage(ofVms.resetGuest, { kind: 'guest', vm, becomes: 'reset' }),
        ]
      : []),
    breakage(ofVms.hangOnce, { kind: 'vm-starts', vm, how: 'hang-once' }),
    breakage(ofVms.hang, { kind: 'vm-starts', vm, how: 'hang' }),
    breakage(ofVms.fail, { kind: 'vm-starts', vm, how: 'fail' }),
    breakage(ofVms.deleteDisk, { kind: 'vm-disk', vm, becomes: 'deleted' }),
    breakage(ofVms.tamper, { kind: 'tamper-definition', vm }),
    state === 'off'
      ? breakage(ofVms.start, { kind: 'start-vm', vm })
      : breakage(ofVms.shutDown, { kind: 'shut-down-vm', vm }),
  ];
}
