import { toErrorInfo } from '../../../../contract/errors.ts';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import type { PassedDevice } from '../../../../contract/vm/passedDevice.ts';
import { systemClock } from '../../../ports/clock.ts';
import type {
  DefineOptions,
  DiskLayer,
  Hypervisor,
  HypervisorEvent,
  ListedVm,
  MigrationOptions,
  PullOptions,
  VmContent,
  VmRecord,
  VmUsage,
} from '../../../ports/hypervisor.ts';
import type { HypervisorFacts } from '../../../ports/hypervisorFacts.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';
import { CachedValue } from '../../../util/cachedValue.ts';
import { linuxNetwork } from '../bulk/network.ts';
import { parseCapabilities } from './capabilities.ts';
import { setCopyMark } from './definitions/copyMark.ts';
import { noteDamage } from './definitions/damageNote.ts';
import { hasDefinitionFile } from './definitions/definitions.ts';
import { parseDomain } from './definitions/domainXml.ts';
import { KnownDefinitions } from './definitions/knownDefinitions.ts';
import { findVolumes } from './definitions/volumes.ts';
import { DevicePlacer } from './devices/passedDevices.ts';
import { LibvirtWatch } from './libvirtWatch.ts';
import { Lifecycle } from './lifecycle.ts';
import { isSettled, type Listed, readListing } from './listing.ts';
import { Migration } from './migration/migrate.ts';
import { reachByTcp } from './migration/migrationRoute.ts';
import { adapt } from './needs/adapt.ts';
import { libvirtPaths } from './paths.ts';
import { destroyVm, linuxKernel } from './processes/destroy.ts';
import { namesInMemory, qemuProcesses } from './processes/processes.ts';
import { UsageReader } from './processes/usage.ts';
import { readCpuinfo } from './processor.ts';
import { pullDisks } from './pull.ts';
import { rebootVm } from './reboot.ts';
import { layersAbove } from './snapshots/layersAbove.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { type NvramFiles, nvramFiles } from './state-files/nvramFiles.ts';
import { LibvirtTrials } from './trial/trials.ts';
import { unreachable, Virsh } from './virsh.ts';
import { VmContents } from './vmContents.ts';

/** The longest time for which we rely on events. Shorter than the pause between two regular syncs. */
const listingValidMs = 100_000;
/** An update of QEMU changes what a host offers, and nothing announces it. */
const factsValidMs = 10 * 60_000;

export interface LibvirtOptions {
  nvram?: NvramFiles | undefined;
  known?: KnownDefinitions;
  /** Which VMs it sees. Default: all but those of tests. */
  shows?: (uuid: string) => boolean;
}

/** libvirt with QEMU, through virsh. Works with libvirtd and with the modular virtqemud. */
export class LibvirtHypervisor implements Hypervisor {
  readonly kind = 'libvirt';
  readonly snapshots: Snapshots;
  readonly trials: LibvirtTrials;
  readonly #runner: Runner;
  readonly #virsh: Virsh;
  readonly #lifecycle: Lifecycle;
  readonly #contents: VmContents;
  readonly #known: KnownDefinitions;
  readonly #migration: Migration;
  readonly #usage = new UsageReader();
  readonly #devices = new DevicePlacer();
  readonly #listing: CachedValue<Map<string, Listed>>;
  readonly #facts: CachedValue<HypervisorFacts>;
  readonly #watch: LibvirtWatch;

  /** Instances with the same `known` share what one of them learns from events. */
  constructor(
    runner: Runner,
    runFolder: string,
    config: () => Promise<HostConfig | undefined> = () => Promise.resolve(undefined),
    { nvram = nvramFiles, known = new KnownDefinitions(), shows }: LibvirtOptions = {},
  ) {
    this.#known = known;
    this.#runner = runner;
    this.#virsh = new Virsh(runner, shows);
    this.snapshots = new Snapshots(runner, this.#virsh);
    this.#contents = new VmContents({ virsh: this.#virsh, snapshots: this.snapshots, nvram, known });
    this.trials = new LibvirtTrials(runner, this.#virsh, runFolder);
    this.#migration = new Migration({
      runner,
      virsh: this.#virsh,
      config,
      clock: systemClock,
      runFolder,
      reach: reachByTcp,
      network: linuxNetwork(runner),
    });
    this.#lifecycle = new Lifecycle(runner, this.#virsh, runFolder, nvram);
    this.#listing = new CachedValue(() => readListing(this.#virsh, () => this.processes()), {
      maximumAgeMs: listingValidMs,
      stamp: () => String(known.changes),
    });
    this.#facts = new CachedValue(() => this.#readFacts(), {
      maximumAgeMs: factsValidMs,
      stamp: () => namesInMemory(libvirtPaths.activeNetworks).join('/'),
    });
    this.#watch = new LibvirtWatch(runner, known, this.snapshots, ({ kind }) => {
      this.#listing.invalidate();
      if (kind === 'lost') this.#facts.invalidate();
    });
  }

  async version(): Promise<string> {
    const output = await this.#virsh.run(['version']).catch(async (error: unknown) => {
      if (toErrorInfo(error).kind !== 'tool-failed') throw error;
      // A libvirt that has started with a broken QEMU looks for a mended one only when it is asked for its capabilities.
      this.#facts.invalidate();
      await this.#virsh.run(['capabilities'], 30_000);
      return await this.#virsh.run(['version']);
    });
    const library = /^Using library: libvirt (\S+)/m.exec(output)?.[1] ?? '?';
    const emulator = /^Running hypervisor: (.+)$/m.exec(output)?.[1] ?? '';
    return `libvirt ${library}, ${emulator}`.replace(/, $/, '');
  }

  async vms(wanted?: string): Promise<VmRecord[]> {
    const listed = [...(await this.#list())].filter(([uuid, { name }]) =>
      [undefined, uuid, name].includes(wanted),
    );
    const definitions = await this.#contents.definitions(listed.map(([uuid]) => uuid));
    const owners = await this.#contents.snapshotOwners();
    const records: VmRecord[] = [];
    for (const [uuid, vm] of listed) {
      const definition = definitions.get(uuid);
      // Deleted since it was listed.
      if (definition === undefined) continue;
      const { name, state, persistent, autostart, pause, inHandover, off } = vm;
      records.push({
        uuid,
        name,
        state,
        persistent,
        autostart,
        pause,
        off,
        // On arrival libvirt turns it into a persistent VM.
        ...(inHandover && !persistent ? { incoming: true } : {}),
        ...(await this.#contents.summary(uuid, definition, owners)),
      });
    }
    return records.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async states(): Promise<ListedVm[]> {
    return [...(await this.#list())]
      .map(([uuid, vm]) => ({ uuid, ...vm }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async #list(): Promise<Map<string, Listed>> {
    // A query could start a libvirt that was stopped.
    if (this.#watch.isLost) throw unreachable('The connection to it was closed.');
    if (!this.#watch.isActive) this.#listing.invalidate();
    const listed = await this.#listing.get();
    // Not every end of a transition causes an event.
    if (![...listed.values()].every(isSettled)) this.#listing.invalidate();
    return listed;
  }

  content(uuid: string): Promise<VmContent> {
    return this.#contents.content(uuid);
  }

  layersAbove(content: VmContent): Promise<DiskLayer[]> {
    return layersAbove(this.#runner, content);
  }

  async usage(): Promise<VmUsage[]> {
    return (await this.#usage.read()).filter(({ uuid }) => this.#virsh.shows(uuid));
  }

  facts(): Promise<HypervisorFacts> {
    return this.#facts.get();
  }

  async #readFacts(): Promise<HypervisorFacts> {
    const asked = ['net-list --name', 'capabilities'];
    const [networks = '', capabilities = ''] = await this.#virsh.runTogether(asked, 30_000);
    return {
      ...parseCapabilities(capabilities, readCpuinfo()),
      networks: networks.split('\n').filter((name) => name !== ''),
    };
  }

  hasHiddenDefinition(uuid: string): Promise<boolean> {
    return hasDefinitionFile(uuid);
  }

  async checkDevices(uuid: string, content: VmContent, options?: DefineOptions): Promise<void> {
    await this.#withDevices(uuid, content, options);
  }

  checkDisks(disks: readonly PassedDevice[]): Promise<void> {
    return this.#devices.checkDisks(disks);
  }

  async #withDevices(uuid: string, content: VmContent, options: DefineOptions = {}): Promise<VmContent> {
    const present = options.isRestore === true ? await this.#contents.definitions([uuid]) : undefined;
    const known = present?.get(uuid);
    const { disks } = await findVolumes(this.#virsh, parseDomain(content.xml));
    return await this.#devices.place(uuid, content, {
      ...options,
      disks,
      ...(known !== undefined && 'xml' in known ? { present: known.xml } : {}),
    });
  }

  async define(uuid: string, content: VmContent, options?: DefineOptions): Promise<void> {
    const placed = await this.#withDevices(uuid, content, options);
    await this.#changing(this.#lifecycle.define(uuid, { ...placed, xml: await adapt(placed.xml) }));
    await this.snapshots.keep(uuid, content.snapshots ?? []);
    this.#known.forget(uuid);
  }

  async undefine(uuid: string): Promise<void> {
    await this.#changing(this.#lifecycle.undefine(uuid));
    await this.snapshots.keep(uuid, []);
    this.#known.forget(uuid);
  }

  start(uuid: string, signal?: AbortSignal): Promise<void> {
    return this.#changing(this.#lifecycle.start(uuid, signal));
  }

  pause(uuid: string): Promise<void> {
    return this.#changing(this.#lifecycle.pause(uuid));
  }

  resume(uuid: string): Promise<void> {
    return this.#changing(this.#lifecycle.resume(uuid));
  }

  destroy(uuid: string): Promise<void> {
    const [runner, virsh] = [this.#runner, this.#virsh];
    return this.#changing(destroyVm(uuid, { runner, virsh, kernel: linuxKernel, clock: systemClock }));
  }

  shutdown(uuid: string): Promise<void> {
    return this.#changing(this.#lifecycle.shutdown(uuid));
  }

  reboot(uuid: string, withinMs: number): Promise<void> {
    const [runner, virsh] = [this.#runner, this.#virsh];
    return this.#changing(rebootVm(uuid, withinMs, { runner, virsh, clock: systemClock }));
  }

  setAutostart(uuid: string, on: boolean): Promise<void> {
    return this.#changing(this.#lifecycle.setAutostart(uuid, on));
  }

  agentAnswers(uuid: string): Promise<boolean | null> {
    return this.#lifecycle.agentAnswers(uuid);
  }

  async processes(): Promise<string[]> {
    const uuids = (await qemuProcesses()).map(({ uuid }) => uuid);
    return [...new Set(uuids)].filter(this.#virsh.shows);
  }

  migrate(uuid: string, target: string, options: MigrationOptions = {}): Promise<void> {
    return this.#changing(this.#migration.migrate(uuid, target, options));
  }

  /** After a change by this program, we list the VMs again without waiting for the event. */
  async #changing<T>(change: Promise<T>): Promise<T> {
    try {
      return await change;
    } finally {
      this.#known.changes++;
    }
  }

  async pull(uuid: string, options: PullOptions): Promise<void> {
    await pullDisks({ virsh: this.#virsh, clock: systemClock }, uuid, options);
    this.#known.forget(uuid);
  }

  async setCopyMark(uuid: string, mark: string): Promise<void> {
    await this.#changing(setCopyMark(this.#virsh, uuid, mark));
    this.#known.forget(uuid);
  }

  async noteDamage(uuid: string, damage: string): Promise<void> {
    await this.#changing(noteDamage(this.#virsh, uuid, damage));
    this.#known.forget(uuid);
  }

  watch(listener: (event: HypervisorEvent) => void): Watch {
    return this.#watch.add(listener);
  }
}
