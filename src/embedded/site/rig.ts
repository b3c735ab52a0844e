import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shortestIntervalS, usualLossS } from '../../contract/vm/replicas.ts';
import { acknowledge } from '../../host/cluster/policy/acknowledged.ts';
import { readPolicy, setPolicy } from '../../host/cluster/policy/policy.ts';
import type { Host } from '../../host/host.ts';
import { sync } from '../../host/protection/sync/sync.ts';
import { changeReplicaSettings } from '../../host/replicas/changeSettings.ts';
import {
  type ChangedDefinition,
  changeDefinition,
  offerUpdates,
  overwrite,
  tamperedText,
} from '../breakage.ts';
import { uuidOf } from '../description.ts';
import { EmbeddedCluster } from '../embeddedCluster.ts';
import { enrolEsxi } from '../enrolEsxi.ts';
import { captureEsxi, restoreEsxi, type SavedEsxi, savedEsxiSchema } from '../esxi/saved.ts';
import { siteFiles } from '../files/siteFiles.ts';
import { type SavedBareHosts, savedBareHostsSchema } from '../linux/bareHosts.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import { GuestDisks } from '../world/guestDisks.ts';
import { policyOf, type SiteDesign } from './design.ts';
import { firstWarnings } from './firstWarnings.ts';
import { SavedFile } from './savedFile.ts';
import { captureWorld, restoreWorld, type WorldState, worldStateSchema } from './worldState.ts';

export interface RigOptions {
  design: SiteDesign['clusters'][number];
  folder: string;
  clock: WorldClock;
  timing: Timing;
  version: string;
  log: (fields: object, message: string) => void;
  onBooted: (boot: Boot) => void;
  onChange: () => void;
}

const lookAgainMs = 100;
const tryAgainMs = 1_000;
/** A real one takes minutes, which nobody wants to watch. */
const esxiBootMs = 20_000;

/** One embedded cluster with all its files on this machine. */
export class Rig {
  readonly cluster: EmbeddedCluster;
  readonly tampering: Tampering;
  readonly #options: RigOptions;
  readonly #disks: GuestDisks;
  #begun = false;
  readonly #setUp = new Set<string>();
  readonly #saved: SavedFile<WorldState>;
  readonly #savedBare: SavedFile<SavedBareHosts>;
  #savedRevision = '';
  readonly #savedEsxi: SavedFile<SavedEsxi>;
  #savedEsxiRevision = 0;

  constructor(options: RigOptions) {
    const { design, folder, clock, timing, version, log, onChange } = options;
    this.#options = options;
    this.#saved = new SavedFile(join(folder, 'world.json'), worldStateSchema);
    this.#savedBare = new SavedFile(join(folder, 'systems.json'), savedBareHostsSchema);
    this.#savedEsxi = new SavedFile(join(folder, 'esxi.json'), savedEsxiSchema);
    this.cluster = new EmbeddedCluster({
      description: design.description,
      clock,
      timing,
      files: siteFiles(folder),
      folder,
      storage: join(folder, 'shared'),
      version,
      onEvent: ({ host, text }) => log({ host, at: clock.now() }, text),
      onLog: ({ host, level, fields, message }) => log({ host, level, ...fields }, message),
      onBooted: (boot) => this.#booted(boot),
      onChange,
    });
    this.tampering = new Tampering(this.cluster);
    this.#disks = new GuestDisks({
      clock,
      guests: this.cluster.guests,
      at: (path, host) => this.cluster.at(path, host),
      onFailure: ({ name }, error) => log({ vm: name, error }, 'a guest cannot write to its disk'),
    });
  }

  /** Switches on the hosts that were on, or all hosts the first time. */
  async start(): Promise<void> {
    const { cluster } = this;
    const kept = await this.#saved.read();
    // A new site has something to install, so that an admin can try the update at once.
    if (kept === undefined) offerUpdates(cluster, 'with-kernel');
    else restoreWorld(cluster, kept);
    await cluster.prepare();
    const systems = await this.#savedBare.read();
    if (systems !== undefined) cluster.bare?.restore(systems);
    await this.#startEsxi(kept === undefined);
    this.#begun = kept?.begun ?? false;
    for (const host of cluster.hosts.values()) if (host.plugged) cluster.powerOn(host.name);
    this.#disks.start();
  }

  async #startEsxi(isNew: boolean): Promise<void> {
    const { esxi } = this.cluster;
    const described = this.#options.design.esxi;
    if (described === undefined) return;
    const kept = await this.#savedEsxi.read();
    esxi.timing.bootMs = esxiBootMs;
    esxi.add(kept === undefined ? described : { ...described, vms: [] });
    if (kept !== undefined) restoreEsxi(esxi, kept);
    if (isNew) enrolEsxi(this.cluster, () => ({ probeWanted: true }));
  }

  /** Saves the current state. */
  async save(): Promise<void> {
    await Promise.all([
      this.#saved.write(captureWorld(this.cluster, this.#begun)),
      this.#saveBare(),
      this.#saveEsxi(),
    ]);
  }

  /** Guests write without a change of the revision, so `stop` saves in any case. */
  async #saveEsxi(): Promise<void> {
    const { esxi } = this.cluster;
    const { revision } = esxi;
    if (esxi.hosts.size === 0 || revision === this.#savedEsxiRevision) return;
    await this.#savedEsxi.write(captureEsxi(esxi));
    this.#savedEsxiRevision = revision;
  }

  /** Host programs are large, so the systems are serialised only if they have changed. */
  async #saveBare(): Promise<void> {
    const { bare } = this.cluster;
    if (bare === undefined || bare.revision === this.#savedRevision) return;
    const { revision } = bare;
    await this.#savedBare.write(bare.capture());
    this.#savedRevision = revision;
  }

  /** Stops everything. What runs now will run again after the next start. */
  async stop(): Promise<void> {
    this.#savedEsxiRevision = -1;
    const saved = this.save();
    this.cluster.close();
    await this.#disks.stop();
    await saved;
  }

  /** True if the first setup is complete, so that nothing is lost if a host dies. */
  get begun(): boolean {
    return this.#begun;
  }

  #booted(boot: Boot): void {
    this.#options.onBooted(boot);
    if (!this.#begun) void this.#begin(boot);
  }

  /** Only the first time: starts the VMs as their owner would, and sets the policy of the cluster. */
  async #begin(boot: Boot): Promise<void> {
    const { clock, log, onChange } = this.#options;
    for (let done = false; !done && !boot.life.over;) {
      const { host, life } = this.cluster.program(boot);
      try {
        await this.#setUpHost(host, boot);
        done = true;
      } catch (error) {
        // The machine is busy with other work. In a cluster that runs faster than real time this seems to
        // last very long.
        log(
          { level: 'warn', host: boot.host, error },
          'the host was not set up completely; it is tried again',
        );
        await sleepOn(clock, tryAgainMs);
      } finally {
        life.end();
      }
    }
    if (boot.life.over) return;
    this.#setUp.add(boot.host);
    this.#begun = this.#setUp.size === this.cluster.hosts.size;
    onChange();
  }

  async #setUpHost(host: Host, boot: Boot): Promise<void> {
    const { design } = this.#options;
    const starts = design.description.vms
      .filter((vm) => vm.host === boot.host && vm.running)
      .map((vm) => host.hypervisor.start(uuidOf(vm.name)));
    // The admin who deploys high availability sets the policy. From then on Minime does the rest.
    if (design.description.bare) {
      await Promise.all(starts);
      return;
    }
    const { groups } = this.cluster.engine;
    while (groups.placement(boot.host)?.state !== 'started') await host.clock.sleep(lookAgainMs);
    await Promise.all(starts);
    const isFirst = boot.host === design.description.hosts[0]?.name;
    if (isFirst && (await readPolicy(host)) === null) {
      await acknowledge(host, firstWarnings(design.description), 'Minime');
      await setPolicy(host, policyOf(design), 'Minime');
    }
    if (isFirst && design.description.sharesNothing === true) {
      const wish = { intervalS: shortestIntervalS, mostLossS: usualLossS(shortestIntervalS) };
      const vms = Object.fromEntries(
        design.description.vms.map(({ name }) => [uuidOf(name), { ...wish, name }]),
      );
      await changeReplicaSettings(host, { vms }, 'Minime');
    }
    await sync(host);
  }
}

/** Definitions that were tampered with on quorum disks, with their previous texts. */
class Tampering {
  readonly #cluster: EmbeddedCluster;
  /** By VM name. */
  readonly #changed = new Map<string, ChangedDefinition[]>();

  constructor(cluster: EmbeddedCluster) {
    this.#cluster = cluster;
  }

  get vms(): string[] {
    return [...this.#changed.keys()];
  }

  /** False if there was no definition to change. */
  async tamper(vm: string): Promise<boolean> {
    if (this.#changed.has(vm)) return true;
    const changed = await changeDefinition(this.#cluster, vm, tamperedText);
    if (changed.length > 0) this.#changed.set(vm, changed);
    return changed.length > 0;
  }

  async restore(vm: string): Promise<void> {
    for (const { path, before } of this.#changed.get(vm) ?? []) {
      if (await isTampered({ path, before })) await overwrite(this.#cluster, path, before);
    }
    this.#changed.delete(vm);
  }

  /**
   * Forgets definitions that are no longer tampered with: sync rewrites one whose signature is invalid, and a
   * failover may delete it.
   */
  async look(): Promise<void> {
    for (const [vm, definitions] of this.#changed) {
      const still = await Promise.all(definitions.map(isTampered));
      if (!still.includes(true)) this.#changed.delete(vm);
    }
  }
}

async function isTampered({ path, before }: ChangedDefinition): Promise<boolean> {
  try {
    return (await readFile(path, 'utf8')) === tamperedText(before);
  } catch {
    return false;
  }
}
