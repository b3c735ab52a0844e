import type { HostConfig } from '../contract/host-api/manifest.ts';
import type { ClusterDescription } from './description.ts';
import { hostConfig, sharingNothing, singleHostConfig } from './hostConfig.ts';

interface Installation {
  config: HostConfig;
  /** The units of Minime are enabled: the agent, and in a cluster the heartbeat and the server for other hosts. */
  hasUnits: boolean;
  /** The cluster engine starts at boot. */
  hasEngine: boolean;
}

/** What deployment has put on each host. A host that was away during a change keeps what it had. */
export class Installations {
  readonly #description: ClusterDescription;
  readonly #byHost = new Map<string, Installation>();

  constructor(description: ClusterDescription) {
    this.#description = description;
    const hosts = description.hosts
      .map(({ name }) => name)
      .filter((name) => !description.spare?.includes(name));
    if (description.single === true) this.setSingle(hosts[0] ?? '');
    else this.setCluster(hosts);
  }

  /** Undefined if the host has no Minime. */
  of(host: string): Installation | undefined {
    return this.#byHost.get(host);
  }

  /** The hosts of its cluster, as this one knows them. Empty if it is in none. */
  knownTo(host: string): string[] {
    return this.of(host)?.config.quorumDisks.map(({ home }) => home) ?? [];
  }

  /** True if the host writes a heartbeat, and looks after its VMs when it shuts down. */
  servesCluster(host: string): boolean {
    const installed = this.of(host);
    return installed?.hasUnits === true && installed.config.dispatch !== undefined;
  }

  /** True if one host has the address of the other, and that one accepts its key. */
  mayCall(from: string, to: string): boolean {
    const knows = (one: string, other: string): boolean =>
      this.of(one)?.config.dispatch?.hosts[other] !== undefined;
    return this.servesCluster(to) && knows(from, to) && knows(to, from);
  }

  setCluster(hosts: readonly string[]): void {
    const machines = this.#description.hosts.map(({ name }) => name);
    for (const host of hosts) {
      const usual = hostConfig(this.#description.name, hosts, host, machines);
      const config = this.#description.sharesNothing === true ? sharingNothing(usual) : usual;
      this.#byHost.set(host, { config, hasUnits: true, hasEngine: true });
    }
  }

  setSingle(host: string): void {
    this.#byHost.set(host, {
      config: singleHostConfig(this.#description.name, host),
      hasUnits: true,
      hasEngine: false,
    });
  }

  disable(host: string, what: 'hasUnits' | 'hasEngine'): void {
    const installed = this.of(host);
    if (installed !== undefined) installed[what] = false;
  }

  remove(host: string): void {
    this.#byHost.delete(host);
  }
}
