import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { type ProbeReport, type ProbeStep, stepsOf } from '../../../../contract/vmware/probe.ts';
import type { Datastore, VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { MiB } from '../../../../util/units.ts';
import { isOn, parseVmx } from '../../../../vmware/vmx.ts';
import type { Host } from '../../../host.ts';
import { lockOf, ownFolder, ownName, removeOwn, usableDatastores } from '../ownThings.ts';
import { type Reached, stateOnce, withHost } from '../reach.ts';
import { mustHaveRoom } from '../room.ts';
import { probeDiskBytes, probeStart, probeVmx } from './guest.ts';
import { covers, readClone, readWhole, type Shot, wrong } from './reading.ts';

export interface ProbeOptions {
  /** Another host, and the ID of a datastore that both have. */
  second?: { host: string; datastore: string } | undefined;
  signal: AbortSignal;
}

/** A firmware needs some seconds before it boots, far more on a busy host. */
const bootMs = 90_000;

/** Tries each step that Minime needs on a tiny VM of its own. Rejects only if the host does not answer, or if it is cancelled. */
export const probe = (host: Host, name: string, options: ProbeOptions): Promise<ProbeReport> =>
  host.exclusively(lockOf(`probe-${name}`), () =>
    withHost(host, name, (reached) => new Probe(reached, options).run()),
  );

class Probe {
  readonly #reached: Reached;
  readonly #options: ProbeOptions;
  readonly #results = new Map<ProbeStep, ProbeReport['steps'][number]>();
  readonly #steps: readonly ProbeStep[];
  #folder = '';
  #vm = '';

  constructor(reached: Reached, options: ProbeOptions) {
    this.#reached = reached;
    this.#options = options;
    this.#steps = stepsOf(reached.known.workstation !== undefined);
  }

  async run(): Promise<ProbeReport> {
    const { host, vmware, known } = this.#reached;
    const state = await vmware.state();
    const usable = usableDatastores(state);
    const datastore = usable.find(({ id }) => id === this.#options.second?.datastore) ?? usable[0];
    if (datastore !== undefined) this.#folder = ownFolder(this.#reached, datastore, `probe-${known.name}`);
    try {
      if (
        (await this.#step('write', () => this.#write(datastore))) &&
        (await this.#step('start', () => this.#start()))
      ) {
        await this.#backups();
        await this.#mark();
        await this.#failover();
      }
    } finally {
      if (datastore !== undefined) await this.#step('remove', () => removeOwn(this.#reached, this.#folder));
    }
    this.#options.signal.throwIfAborted();
    return {
      at: host.clock.now(),
      product: `${state.product} ${state.version}`,
      build: state.build,
      freeLicence: state.freeLicence,
      datastore: datastore?.type ?? 'none',
      steps: this.#steps.map(
        (step) => this.#results.get(step) ?? { step, result: 'skipped', milliseconds: 0 },
      ),
    };
  }

  /** A step may be tried in parts. It has passed only if all of them have. */
  async #step(step: ProbeStep, work: () => Promise<unknown>): Promise<boolean> {
    const { clock } = this.#reached.host;
    const before = this.#results.get(step);
    if (!this.#steps.includes(step)) return false;
    if (before?.result === 'failed' || (this.#options.signal.aborted && step !== 'remove')) return false;
    const start = clock.elapsed() - (before?.milliseconds ?? 0);
    const error = await work().then(
      () => undefined,
      (thrown: unknown) => toErrorInfo(thrown),
    );
    const milliseconds = Math.round(clock.elapsed() - start);
    this.#results.set(step, { step, result: error === undefined ? 'passed' : 'failed', milliseconds, error });
    return error === undefined;
  }

  async #write(datastore: Datastore | undefined): Promise<void> {
    const { vmware, known, prefix } = this.#reached;
    if (datastore === undefined)
      throw new MinimeError({
        kind: 'storage',
        message: `${known.name} has no VMFS or NFS datastore.`,
        remedy: 'Add one.',
      });
    mustHaveRoom(datastore, 256 * MiB, `${known.name} cannot be probed`);
    await removeOwn(this.#reached, this.#folder);
    await vmware.makeFolder(this.#folder);
    const writer = await vmware.createDisk(`${this.#folder}/probe.vmdk`, probeDiskBytes);
    try {
      await writer.write(0, probeStart());
    } finally {
      await writer.close();
    }
    await readWhole(vmware.openFlatDisk(`${this.#folder}/probe.vmdk`));
    await vmware.writeFile(`${this.#folder}/probe.vmx`, probeVmx(ownName(prefix, 'probe')));
  }

  async #start(): Promise<void> {
    this.#vm = await this.#reached.vmware.register(`${this.#folder}/probe.vmx`);
    await this.#reached.vmware.start(this.#vm);
  }

  /** Compares two snapshots between which the guest has written. */
  async #backups(): Promise<void> {
    const { host, vmware } = this.#reached;
    const first = await this.#look();
    const end = host.clock.elapsed() + bootMs;
    let last = first;
    while (first !== undefined && last?.disk.equals(first.disk) === true) {
      if (host.clock.elapsed() > end) {
        await this.#step('start', () =>
          Promise.reject(wrong('The VM is on, but writes nothing to its disk.')),
        );
        return;
      }
      await host.clock.sleep(1000, this.#options.signal);
      last = await this.#look(async (shot, disk) => {
        const since = first.shot.disk.changeId;
        if (disk.equals(first.disk)) return;
        await this.#step('tracking', async () => {
          if (!since) throw wrong('The snapshot has no change ID.');
          if (!covers(await vmware.changedAreas(this.#vm, shot.id, shot.disk, since), first.disk, disk))
            throw wrong('The host has left out blocks that have changed.');
        });
      });
    }
  }

  /** Takes a snapshot, reads it in each way, and removes it. Undefined if it cannot be read. */
  async #look(
    beforeRemoval?: (shot: Shot, disk: Buffer) => Promise<void>,
  ): Promise<{ shot: Shot; disk: Buffer } | undefined> {
    const { vmware, prefix, known } = this.#reached;
    const { signal } = this.#options;
    let shot: Shot | undefined;
    await this.#step('snapshot', async () => {
      const {
        id,
        disks: [disk],
      } = await vmware.snapshot(this.#vm, ownName(prefix, `probe-${known.name}`), false);
      if (disk === undefined) throw wrong('The snapshot has no disk.');
      shot = { id, disk };
    });
    const taken = shot;
    if (taken === undefined) return undefined;
    let disk: Buffer | undefined;
    await this.#step('hashes', async () => {
      disk = await readWhole(vmware.openDisk(this.#vm, taken.disk.file));
    });
    await this.#step('clone', async () => {
      disk = await readClone(this.#reached, this.#folder, taken, signal);
    });
    await this.#step('nfc', async () => {
      const read = await readWhole(vmware.openDisk(this.#vm, taken.disk.file));
      if (disk !== undefined && !read.equals(disk)) throw wrong('NFC and the clone differ.');
      disk = read;
    });
    if (disk !== undefined) await beforeRemoval?.(taken, disk);
    await this.#step('snapshot', async () => {
      await vmware.removeSnapshot(this.#vm, taken.id);
      const isGone = ({ vms }: VmwareState): boolean =>
        vms.some(
          ({ id, snapshots, needsConsolidation }) =>
            id === this.#vm && snapshots.length === 0 && !needsConsolidation,
        );
      if ((await stateOnce(this.#reached, isGone, { ms: 120_000, signal })) === undefined)
        throw wrong('The snapshot was not removed within two minutes.');
    });
    return disk && { shot: taken, disk };
  }

  /** Only then does a VM that went off without this mark count as crashed. */
  async #mark(): Promise<void> {
    const { vmware } = this.#reached;
    await this.#step('mark', async () => {
      await vmware.powerOff(this.#vm);
      try {
        const vmx = parseVmx(await vmware.readFile(`${this.#folder}/probe.vmx`, limits.vmxFile.value));
        if (!isOn(vmx, 'cleanShutdown'))
          throw wrong('A power-off is not marked as clean, so VMs that crash are only reported.');
      } finally {
        await vmware.start(this.#vm);
      }
    });
  }

  async #failover(): Promise<void> {
    const { host, vmware, known } = this.#reached;
    const { second } = this.#options;
    if (second === undefined) return;
    const vmx = `${this.#folder}/probe.vmx`;
    /** True if it ran there. */
    const tryThere = (): Promise<boolean> =>
      withHost(host, second.host, async ({ vmware: other }) => {
        const id = await other.register(vmx);
        const now = async () => (await other.state()).vms.find((vm) => vm.id === id);
        try {
          await other.takeOver?.(vmx, []);
          // A host may call a VM invalid whose .vmx is locked.
          if ((await now())?.valid !== true) return false;
          await other.start(id);
          return true;
        } catch (error) {
          if (toErrorInfo(error).kind !== 'busy') throw error;
          return false;
        } finally {
          if ((await now())?.power === 'on') await other.powerOff(id);
          await other.unregister(id);
        }
      });
    await this.#step('lock', async () => {
      if (await tryThere())
        throw wrong(`${second.host} has started the VM while it ran here: the datastore does not lock.`);
    });
    await this.#step('takeover', async () => {
      // As after a fencing, which leaves the locks behind.
      const isFree = await withHost(host, second.host, async ({ vmware: other }) =>
        other.takeOver?.(vmx, [known.name]),
      );
      if (isFree === false) throw wrong(`${second.host} cannot tell which locks are those of ${known.name}.`);
      await vmware.powerOff(this.#vm);
      await vmware.unregister(this.#vm);
      if (!(await tryThere())) throw wrong(`${second.host} could not start the VM.`);
    });
  }
}
