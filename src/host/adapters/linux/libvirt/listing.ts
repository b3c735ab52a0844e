import { MinimeError } from '../../../../contract/errors.ts';
import type { Pause, VmState } from '../../../../contract/vm/vm.ts';
import { wasSignalled } from './processes/signalled.ts';
import { type DomainStats, parseDomstats, parseUuidList, type Virsh } from './virsh.ts';

export interface Listed {
  name: string;
  /** False if it has no definition and vanishes when it stops. */
  persistent: boolean;
  autostart: boolean;
  state: VmState;
  pause?: Pause;
  off?: DomainStats['off'];
  inHandover: boolean;
}

/** False while the VM is changing its state, or needs attention. */
export const isSettled = ({ state, pause, inHandover }: Listed): boolean =>
  (pause?.reason ?? 'admin') === 'admin' && !inHandover && !['unknown', 'shutting-down'].includes(state);

/** A hanging QEMU monitor must not delay the list. */
const diskErrorsMs = 2000;

/**
 * Everything about the VMs that changes often, by uuid. Takes one process unless something fails. `processes`
 * returns the uuids of VMs that have a process: it decides if libvirt does not know a state.
 */
export async function readListing(
  virsh: Virsh,
  processes: () => Promise<readonly string[]>,
): Promise<Map<string, Listed>> {
  const lists = [
    'list --all --uuid --name',
    'list --all --transient --uuid --name',
    'list --all --autostart --uuid --name',
  ];
  const together = await virsh.tryTogether([...lists, 'domstats --state']);
  // If the lists fail, so does this call: an empty list would mean that there are no VMs. If only the states
  // fail, we ask for each VM.
  const [names = '', transient = '', autostart = '', figures = ''] =
    together.failure === undefined ? together.parts : await virsh.runTogether(lists);
  const stats = parseDomstats(figures);
  const transients = parseUuidList(transient, virsh.shows);
  const autostarts = parseUuidList(autostart, virsh.shows);
  const listed = new Map<string, Listed>();
  for (const [uuid, name] of parseUuidList(names, virsh.shows)) {
    const { state = 'unknown', inHandover = false, pause, off } = stats.get(name) ?? {};
    listed.set(uuid, {
      ...{ name, state, inHandover, persistent: !transients.has(uuid), autostart: autostarts.has(uuid) },
      ...(pause === undefined ? {} : { pause: { reason: pause, disks: [] } }),
      ...(off === undefined ? {} : { off }),
    });
  }
  await findStates(virsh, listed, processes);
  await findDiskErrors(virsh, listed);
  for (const vm of listed.values())
    if (vm.off === 'by-will' && (await wasSignalled(vm.name))) vm.off = 'crashed';
  return listed;
}

/** Finds the states of VMs that are missing from the statistics. */
async function findStates(
  virsh: Virsh,
  listed: ReadonlyMap<string, Listed>,
  processes: () => Promise<readonly string[]>,
): Promise<void> {
  const unclear = [...listed].filter(([, { state }]) => state === 'unknown');
  if (unclear.length === 0) return;
  const { parts } = await virsh.tryTogether(unclear.map(([uuid]) => `domstate ${uuid} --reason`));
  const alive = new Set(await processes());
  for (const [index, [uuid, vm]] of unclear.entries()) {
    const { state, pause, inHandover, off } = parseDomstate(parts[index] ?? '');
    vm.state = state === 'unknown' && alive.has(uuid) ? 'running' : state;
    vm.inHandover = inHandover;
    if (pause !== undefined) vm.pause = { reason: pause, disks: [] };
    if (off !== undefined) vm.off = off;
  }
}

const stateWords: Readonly<Record<string, VmState>> = {
  running: 'running',
  idle: 'running',
  paused: 'paused',
  'in shutdown': 'shutting-down',
  'shut off': 'shut-off',
  crashed: 'crashed',
  pmsuspended: 'suspended',
};

const pauseWords: Readonly<Record<string, Pause['reason']>> = {
  user: 'admin',
  'from snapshot': 'admin',
  'I/O error': 'io-error',
  watchdog: 'fault',
  crashed: 'fault',
  'post-copy failed': 'fault',
  'api error': 'fault',
  unknown: 'unknown',
};

const offWords: Readonly<Record<string, DomainStats['off']>> = {
  shutdown: 'by-will',
  destroyed: 'by-will',
  migrated: 'by-will',
  saved: 'by-will',
  'from snapshot': 'by-will',
  crashed: 'crashed',
  daemon: 'crashed',
};

/** `virsh domstate --reason`: "paused (I/O error)". */
export function parseDomstate(output: string): Pick<DomainStats, 'state' | 'pause' | 'inHandover' | 'off'> {
  const [, word = '', reason = ''] = /^([a-z ]+?)(?: \((.*)\))?$/m.exec(output.trim()) ?? [];
  const state = stateWords[word] ?? 'unknown';
  const off = state === 'shut-off' ? offWords[reason] : undefined;
  if (off !== undefined) return { state, inHandover: false, off };
  if (state !== 'paused') return { state, inHandover: false };
  return {
    state,
    pause: pauseWords[reason] ?? 'busy',
    inHandover: ['migrating', 'starting up'].includes(reason),
  };
}

/** Finds which disks of VMs paused by a storage error have failed, and whether their storage is full. */
async function findDiskErrors(virsh: Virsh, listed: ReadonlyMap<string, Listed>): Promise<void> {
  const failing = [...listed].flatMap(([uuid, { pause }]) =>
    pause?.reason === 'io-error' ? [{ uuid, pause }] : [],
  );
  if (failing.length === 0) return;
  const commands = failing.map(({ uuid }) => `domblkerror ${uuid}`);
  try {
    const { parts } = await virsh.tryTogether(commands, diskErrorsMs);
    for (const [index, { pause }] of failing.entries()) {
      const errors = parseDomblkerror(parts[index] ?? '');
      pause.disks = errors.map(({ disk }) => disk);
      if (errors.some(({ full }) => full)) pause.reason = 'no-space';
    }
  } catch (error) {
    // Without this we still know that they are paused, and roughly why.
    if (!(error instanceof MinimeError)) throw error;
  }
}

/** `virsh domblkerror`: "vda: no space" or "vda: unspecified error" for each disk that failed. */
export function parseDomblkerror(output: string): { disk: string; full: boolean }[] {
  return [...output.matchAll(/^(\S+): (no space|unspecified error)$/gm)].map(([, disk = '', error]) => ({
    disk,
    full: error === 'no space',
  }));
}
