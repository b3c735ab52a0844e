import { MinimeError } from '../../contract/errors.ts';
import { hashContent } from '../../host/adapters/linux/libvirt/definitions/content.ts';
import { withCopyMark } from '../../host/adapters/linux/libvirt/definitions/copyMark.ts';
import { withDamage } from '../../host/adapters/linux/libvirt/definitions/damageNote.ts';
import type {
  DiskLayer,
  Hypervisor,
  HypervisorEvent,
  MigrationOptions,
  PullOptions,
  VmContent,
  VmRecord,
  VmTrials,
  VmUsage,
} from '../../host/ports/hypervisor.ts';
import type { HypervisorFacts } from '../../host/ports/hypervisorFacts.ts';
import type { Watch } from '../../host/ports/watch.ts';
import type { WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import { type Domain, domainOf, embeddedPlatform, machineTypes, withoutAlias } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import type { Guests } from '../world/guests.ts';
import { qemuProblem } from '../world/hostPackages.ts';
import { cpuTime, type Power } from '../world/power.ts';
import { EmbeddedSnapshots } from './embeddedSnapshots.ts';
import { bridgeProblem, EmbeddedTrials } from './embeddedTrials.ts';
import { lostPoint, pull } from './pull.ts';

export interface EmbeddedHypervisorOptions {
  clock: WorldClock;
  timing: Timing;
  host: EmbeddedHost;
  boot: Boot;
  guests: Guests;
  power: Power;
  migrate: (uuid: string, target: string, options: MigrationOptions) => Promise<void>;
  onDefined: (domain: Domain) => void;
  /** Called when anything about the VMs of this host has changed. */
  onChange: () => void;
  tell: (text: string) => void;
}

/**
 * The hypervisor of an embedded host. Its definitions are real libvirt domains. Its VMs are simulated guests
 * that write a counter to their disks.
 */
export class EmbeddedHypervisor implements Hypervisor {
  readonly kind = 'embedded';
  readonly snapshots: EmbeddedSnapshots;
  readonly trials: VmTrials;
  readonly #options: EmbeddedHypervisorOptions;

  constructor(options: EmbeddedHypervisorOptions) {
    this.#options = options;
    this.snapshots = new EmbeddedSnapshots(options);
    this.trials = new EmbeddedTrials(options);
  }

  async version(): Promise<string> {
    this.#mustAnswer();
    return 'embedded 1';
  }

  async vms(): Promise<VmRecord[]> {
    this.#mustAnswer();
    const { host, boot } = this.#options;
    const arriving = [...boot.arriving.values()].filter(({ uuid }) => !host.domains.has(uuid));
    return [
      ...[...host.domains.values()].map((domain) => this.#record(domain)),
      ...arriving.map((domain) => ({
        ...this.#record(domain),
        ...{ state: 'paused' as const, persistent: false, incoming: true },
        pause: { reason: 'busy' as const, disks: [] },
      })),
    ].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async content(uuid: string): Promise<VmContent> {
    return this.#whole(this.#domain(uuid));
  }

  async usage(): Promise<VmUsage[]> {
    this.#mustAnswer();
    const now = this.#options.clock.now();
    return [...this.#options.boot.instances.values()].map((vm) => ({
      uuid: vm.uuid,
      cpuTimeNs: cpuTime(vm, now) * 1e6,
      memoryUsed: vm.memory,
    }));
  }

  async facts(): Promise<HypervisorFacts> {
    this.#mustAnswer();
    const { arch } = embeddedPlatform;
    return { arch, cpuModel: 'embedded', acceleration: true, machines: machineTypes(), networks: [] };
  }

  async hasHiddenDefinition(): Promise<boolean> {
    return false;
  }

  /** Embedded hosts have no devices that VMs could have for themselves. */
  checkDevices(): Promise<void> {
    return Promise.resolve();
  }

  /** Embedded hosts do not identify their disks. */
  checkDisks(): Promise<void> {
    return Promise.resolve();
  }

  async define(uuid: string, content: VmContent): Promise<void> {
    this.#mustAnswer();
    const { domains, name } = this.#options.host;
    const { snapshots: _, ...rest } = content;
    const domain = domainOf({ ...rest, xml: withoutAlias(rest.xml) });
    if (domain.uuid !== uuid) {
      throw new MinimeError({
        kind: 'invalid-input',
        message: `The definition is of another VM (${domain.uuid}).`,
        host: name,
      });
    }
    if (this.#options.boot.instances.has(uuid)) {
      throw new MinimeError({
        kind: 'conflict',
        message: `The VM ${uuid} runs on this host and cannot be defined again.`,
      });
    }
    const rival = [...domains.values()].find((other) => other.name === domain.name && other.uuid !== uuid);
    if (rival !== undefined) {
      throw new MinimeError({
        kind: 'conflict',
        message: `Another VM is called ${domain.name} on ${name}.`,
        host: name,
        remedy: 'Rename one of them.',
      });
    }
    await this.snapshots.keep(uuid, content.snapshots ?? []);
    domains.set(uuid, domain);
    this.#options.onDefined(domain);
    this.#options.onChange();
  }

  async layersAbove(content: VmContent): Promise<DiskLayer[]> {
    return domainOf(content).spec.disks.flatMap(({ source }) => {
      const above = source?.kind === 'file' ? this.#options.power.layerAbove(source.path) : undefined;
      return source?.kind === 'file' && above !== undefined ? [{ disk: source.path, above }] : [];
    });
  }

  async pull(uuid: string, options: PullOptions): Promise<void> {
    await pull(this.#options, this.#domain(uuid), options);
  }

  async setCopyMark(uuid: string, mark: string): Promise<void> {
    this.#editXml(uuid, (xml) => withCopyMark(xml, mark));
  }

  async noteDamage(uuid: string, damage: string): Promise<void> {
    this.#editXml(uuid, (xml) => withDamage(xml, damage));
  }

  #editXml(uuid: string, edit: (xml: string) => string): void {
    const { content, autostart } = this.#domain(uuid);
    const noted = domainOf({ ...content, xml: edit(content.xml) });
    this.#options.host.domains.set(uuid, { ...noted, autostart });
    this.#options.onChange();
  }

  async undefine(uuid: string): Promise<void> {
    this.#mustAnswer();
    const { host, boot } = this.#options;
    if (boot.instances.has(uuid)) throw this.#failed(`VM ${uuid} runs: it is not undefined.`);
    await this.snapshots.keep(uuid, []);
    boot.off.delete(uuid);
    if (host.domains.delete(uuid)) this.#options.onChange();
  }

  async start(uuid: string, signal?: AbortSignal): Promise<void> {
    const domain = this.#domain(uuid);
    const { spec, name } = domain;
    const { host, guests } = this.#options;
    const missing = qemuProblem(host.packages) ?? bridgeProblem(host, domain) ?? lostPoint(guests, domain);
    if (missing !== undefined) throw this.#failed(missing);
    const disk = spec.disks[0]?.source;
    if (disk?.kind !== 'file') throw this.#failed(`${name} has no disk.`);
    const wanted = { uuid, name, memory: spec.memory, vcpus: spec.vcpus, disk: disk.path };
    await this.#options.power.start(wanted, signal);
  }

  async pause(uuid: string): Promise<void> {
    this.#domain(uuid);
    this.#options.power.pause(uuid);
  }

  async resume(uuid: string): Promise<void> {
    this.#domain(uuid);
    this.#options.power.resume(uuid);
  }

  async destroy(uuid: string): Promise<void> {
    this.#mustAnswer();
    const { boot, tell, onChange, power } = this.#options;
    const arriving = boot.arriving.get(uuid);
    if (arriving === undefined) {
      await power.off(uuid);
      return;
    }
    boot.arriving.delete(uuid);
    tell(`${arriving.name} is dropped while it arrives`);
    onChange();
  }

  async shutdown(uuid: string): Promise<void> {
    this.#domain(uuid);
    this.#options.power.shutdown(uuid);
  }

  async reboot(uuid: string): Promise<void> {
    this.#domain(uuid);
    await this.#options.power.reboot(uuid);
  }

  async setAutostart(uuid: string, on: boolean): Promise<void> {
    const domain = this.#domain(uuid);
    if (domain.autostart === on) return;
    domain.autostart = on;
    this.#options.onChange();
  }

  async agentAnswers(uuid: string): Promise<boolean | null> {
    this.#mustAnswer();
    const vm = this.#options.boot.instances.get(uuid);
    if (vm === undefined) throw this.#failed(`VM ${uuid} does not run.`);
    const { agentAfterMs } = vm.guest;
    if (agentAfterMs === null) return null;
    if (vm.silent !== undefined) return false;
    return vm.runningSince !== undefined && this.#options.clock.now() - vm.runningSince >= agentAfterMs;
  }

  async processes(): Promise<string[]> {
    const { instances, arriving } = this.#options.boot;
    return [...new Set([...instances.keys(), ...arriving.keys()])].sort();
  }

  async migrate(uuid: string, target: string, options: MigrationOptions = {}): Promise<void> {
    this.#domain(uuid);
    await this.#options.migrate(uuid, target, options);
  }

  watch(listener: (event: HypervisorEvent) => void): Watch {
    const { hypervisorListeners } = this.#options.boot;
    hypervisorListeners.add(listener);
    return { stop: () => void hypervisorListeners.delete(listener) };
  }

  #whole({ uuid, content }: Domain): VmContent {
    const kept = this.snapshots.keptOf(uuid);
    return kept.length === 0 ? content : { ...content, snapshots: [...(content.snapshots ?? []), ...kept] };
  }

  #record(domain: Domain): VmRecord {
    const { uuid, name, spec, autostart } = domain;
    const content = this.#whole(domain);
    const definitionHash = content === domain.content ? domain.hash : hashContent(content);
    const instance = this.#options.boot.instances.get(uuid);
    const record = { uuid, name, persistent: true, autostart, spec, definitionHash };
    if (instance === undefined) {
      const off = this.#options.boot.off.get(uuid);
      return { ...record, state: 'shut-off', ...(off === undefined ? {} : { off }) };
    }
    if (instance.stalled) {
      const disks = spec.disks.slice(0, 1).map(({ target }) => target);
      return { ...record, state: 'paused', pause: { reason: 'no-space', disks } };
    }
    if (instance.paused) return { ...record, state: 'paused', pause: { reason: 'admin', disks: [] } };
    if (instance.state === 'running') return { ...record, state: 'running' };
    // libvirt shows a VM like this until its QEMU reports that it runs.
    return { ...record, state: 'paused', pause: { reason: 'busy', disks: [] } };
  }

  #domain(uuid: string): Domain {
    this.#mustAnswer();
    const domain = this.#options.host.domains.get(uuid);
    if (domain === undefined) throw this.#failed(`There is no VM ${uuid} on ${this.#options.host.name}.`);
    return domain;
  }

  #mustAnswer(): void {
    const { hypervisorAnswers, name } = this.#options.host;
    if (hypervisorAnswers) return;
    throw new MinimeError({
      kind: 'unreachable',
      message: `The hypervisor of ${name} does not answer.`,
      host: name,
    });
  }

  #failed(message: string): MinimeError {
    return new MinimeError({ kind: 'tool-failed', message, host: this.#options.host.name });
  }
}
