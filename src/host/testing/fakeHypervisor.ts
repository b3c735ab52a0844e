import { MinimeError } from '../../contract/errors.ts';
import type { Pause } from '../../contract/vm/vm.ts';
import { hashContent } from '../adapters/linux/libvirt/definitions/content.ts';
import {
  type Hypervisor,
  type HypervisorEvent,
  type RefusedSnapshot,
  type Snapshot,
  unknownSpec,
  type VmContent,
  type VmRecord,
  type VmSnapshots,
  type VmSpec,
  type VmTrials,
} from '../ports/hypervisor.ts';

export const plainSpec: VmSpec = {
  ...unknownSpec,
  memory: 2 ** 26,
  arch: 'x86_64',
  machine: 'pc-q35-7.2',
};

interface FakeVm {
  name: string;
  state: VmRecord['state'];
  persistent: boolean;
  incoming?: true;
  unreadable?: string;
  pause?: Pause;
  spec: VmSpec;
  content: VmContent;
}

/** A hypervisor that is scripted by a test. */
export class FakeHypervisor {
  readonly vms = new Map<string, FakeVm>();
  reachable = true;
  /** How many times the hypervisor times out before it answers. */
  late = 0;
  readonly hidden = new Set<string>();
  onSnapshotChange: VmSnapshots['change'] = () => Promise.resolve();
  /** The result of a trial. By default the VM starts. */
  onTrial: VmTrials['run'] = () => Promise.resolve({ obstacles: [], leftOut: [] });
  /** What `start` does before the VM runs; by default nothing. */
  onStart: (uuid: string, signal?: AbortSignal) => Promise<void> = () => Promise.resolve();
  /** What happens to a VM once it was resumed; by default nothing. */
  onResume: (uuid: string) => void = () => undefined;
  /** What copying a VM's disks out of a restore point does. */
  pull: (uuid: string) => Promise<void> = () => Promise.resolve();
  /** VMs whose guests ignore every request. */
  readonly deaf = new Set<string>();
  readonly keptSnapshots = new Map<string, readonly Snapshot[]>();
  /** Since when snapshots of these VMs have been waiting to be restored. */
  readonly waitingSnapshots = new Map<string, number>();
  onRestore: (uuid: string) => Promise<RefusedSnapshot[]> = () => Promise.resolve([]);
  /** What `destroy` does before the VM is off; by default nothing. */
  onDestroy: (uuid: string) => Promise<void> = () => Promise.resolve();
  onHypervisor: (event: HypervisorEvent) => void = () => undefined;
  readonly freeDevices = new Map<string, number>();
  readonly hypervisor: Hypervisor = {
    kind: 'embedded',
    snapshots: {
      keep: async (uuid, snapshots) => void this.keptSnapshots.set(uuid, snapshots),
      waiting: async () => [...this.waitingSnapshots].map(([uuid, since]) => ({ uuid, since })),
      restore: (uuid) => this.onRestore(uuid),
      setAside: () => Promise.resolve(),
      list: () => Promise.resolve([]),
      change: (...given) => this.onSnapshotChange(...given),
    },
    trials: {
      run: (...given) => this.#ifReachable(undefined).then(() => this.onTrial(...given)),
      clear: () => Promise.resolve(),
      freeDevices: () => Promise.resolve(this.freeDevices),
      surroundings: () => Promise.resolve(''),
    },
    version: () => this.#ifReachable('fake 1'),
    vms: () => this.#ifReachable([...this.vms].map(([uuid, vm]) => recordOf(uuid, vm))),
    content: (uuid) => this.#ifReachable(this.vms.get(uuid)?.content ?? { xml: '', tpm: [] }),
    usage: () => this.#ifReachable([]),
    facts: () => this.#ifReachable({ arch: 'x86_64', acceleration: true, machines: [], networks: [] }),
    define: (uuid, content) => this.#ifReachable(this.#defineContent(uuid, content)),
    checkDevices: () => this.#ifReachable(undefined),
    checkDisks: () => this.#ifReachable(undefined),
    layersAbove: () => this.#ifReachable([]),
    undefine: (uuid) => this.#ifReachable(void this.vms.delete(uuid)),
    start: async (uuid, signal) => {
      await this.#ifReachable(undefined);
      await this.onStart(uuid, signal);
      this.#setState(uuid, 'running');
    },
    destroy: async (uuid) => {
      await this.onDestroy(uuid);
      this.#setState(uuid, 'shut-off');
    },
    resume: async (uuid) => {
      await this.#ifReachable(this.#setState(uuid, 'running'));
      this.onResume(uuid);
    },
    pause: (uuid) => this.#ifReachable(this.#setState(uuid, 'paused')),
    shutdown: async (uuid) => {
      await this.#ifReachable(undefined);
      if (!this.deaf.has(uuid)) this.#setState(uuid, 'shut-off');
    },
    reboot: (uuid) =>
      this.deaf.has(uuid)
        ? Promise.reject(new MinimeError({ kind: 'timeout', message: 'It has not rebooted.' }))
        : this.#ifReachable(undefined),
    setAutostart: () => this.#ifReachable(undefined),
    agentAnswers: () => this.#ifReachable(null),
    processes: () =>
      Promise.resolve([...this.vms].filter(([, vm]) => vm.state === 'running').map(([uuid]) => uuid)),
    migrate: () =>
      Promise.reject(new MinimeError({ kind: 'unsupported', message: 'A fake host moves nothing.' })),
    pull: (uuid) => this.pull(uuid),
    setCopyMark: async (uuid, copyMark) => {
      const vm = this.vms.get(uuid);
      if (vm !== undefined) vm.spec = { ...vm.spec, copyMark };
    },
    noteDamage: async (uuid, damage) => {
      const vm = this.vms.get(uuid);
      if (vm !== undefined) vm.spec = { ...vm.spec, damage };
    },
    hasHiddenDefinition: (uuid) => Promise.resolve(this.hidden.has(uuid)),
    watch: (listener) => {
      this.onHypervisor = listener;
      return { stop: () => undefined };
    },
  };

  define(uuid: string, name: string, xml = `<domain>${name}</domain>`): void {
    this.vms.set(uuid, {
      name,
      state: 'running',
      persistent: true,
      spec: plainSpec,
      content: { xml, tpm: [] },
    });
  }

  #defineContent(uuid: string, content: VmContent): void {
    const name = this.vms.get(uuid)?.name ?? uuid;
    this.vms.set(uuid, { name, state: 'shut-off', persistent: true, spec: plainSpec, content });
  }

  #setState(uuid: string, state: VmRecord['state']): void {
    const vm = this.vms.get(uuid);
    if (vm !== undefined) vm.state = state;
  }

  #ifReachable<T>(value: T): Promise<T> {
    if (this.late > 0) {
      this.late--;
      return Promise.reject(new MinimeError({ kind: 'timeout', message: 'virsh gave no answer.' }));
    }
    if (this.reachable) return Promise.resolve(value);
    return Promise.reject(
      new MinimeError({ kind: 'unreachable', message: 'The hypervisor does not answer.' }),
    );
  }
}

function recordOf(uuid: string, vm: FakeVm): VmRecord {
  const { name, state, persistent, incoming, unreadable, pause, spec, content } = vm;
  return {
    ...{ uuid, name, state, persistent, autostart: false, spec, definitionHash: hashContent(content) },
    ...(incoming === undefined ? {} : { incoming }),
    ...(unreadable === undefined ? {} : { unreadable }),
    ...(pause === undefined || state !== 'paused' ? {} : { pause }),
  };
}
