import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { hostDocuments, isDiskNote } from '../../contract/cluster/documents.ts';
import { MinimeError } from '../../contract/errors.ts';
import { hasCopiedDisks, isAlone } from '../../contract/host-api/manifest.ts';
import { aloneFolder, documentsFolder } from '../../contract/hostPaths.ts';
import { runVmcl } from '../../host/api/cli/run.ts';
import { needsPledges } from '../../host/cluster/survey/pledges.ts';
import { readdir, rm } from '../../host/util/files.ts';
import { diskOf } from '../breakage.ts';
import type { EmbeddedCluster } from '../embeddedCluster.ts';
import { sleepOn } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';
import { bootOf, isUp, onHost } from './consoleCall.ts';

const lookMs = 500;
/** The verification starts a trial VM on each host, and takes longer than this. */
const verifyMs = 1500;
const stepMs = 180_000;

const refusal = (message: string): MinimeError => new MinimeError({ kind: 'conflict', message });

/**
 * What `electron/console/deploy` does to hosts when a cluster changes, in the same order and with the same commands of
 * `vmcl`. A change that a fault cuts short rejects, stays half done, and can be repeated.
 */
export class Membership {
  readonly #cluster: EmbeddedCluster;

  constructor(cluster: EmbeddedCluster) {
    this.#cluster = cluster;
  }

  /** The hosts of the cluster, or the single host. */
  get hosts(): string[] {
    const { engine, hosts, installations } = this.#cluster;
    return engine.hosts.length > 0
      ? [...engine.hosts]
      : [...hosts.keys()].filter((name) => isAlone(installations.of(name)?.config));
  }

  /** Its VMs keep running. A host that is off must be fenced, and keeps all that it has. */
  async remove(name: string): Promise<void> {
    const cluster = this.#cluster;
    const { engine, installations } = cluster;
    const remaining = engine.hosts.filter((host) => host !== name);
    const [leader, second] = this.#quorate(remaining);
    if (leader === undefined || second === undefined) throw refusal('A cluster has at least 2 hosts.');
    const isReached = isUp(cluster, name) && installations.of(name) !== undefined;
    if (
      !isReached &&
      engine.hosts.includes(name) &&
      ['member', 'unfenced'].includes(engine.lossOf(leader, name).state)
    )
      throw refusal(`${name} cannot be reached, but the cluster does not know it to be down.`);
    for (const host of remaining) await this.#vmcl(host, 'keep-copies', '--without', name);
    await this.#vmcl(leader.host, 'keep-vmware-state').catch(() => undefined);
    engine.groups.withdraw(name);
    await this.#until(`the group of ${name} stops`, () => engine.groups.placement(name)?.on === undefined);
    if (isReached) {
      await this.#stopUnits(name);
      if (needsPledges(installations.of(name)?.config) && bootOf(cluster, name).engineUp)
        await this.#vmcl(name, 'disarm');
      await this.#stopEngine(name);
    }
    this.#quorate(remaining);
    installations.setCluster(remaining);
    engine.setHosts(remaining);
    this.#forgetDocuments(name);
    for (const host of remaining.filter((each) => hasCopiedDisks(installations.of(each)?.config)))
      await this.#vmcl(host, 'forget-disk', name, ...(isReached ? [] : ['--keep-files']));
    if (isReached) {
      await cluster.folders.format(diskOf(cluster, name));
      await this.#clean(name);
    }
    cluster.tell(name, 'is removed from the cluster');
  }

  /** `successor` takes the place of a host while high availability is paused. No VM stops. */
  async replace(name: string, successor: string): Promise<void> {
    const cluster = this.#cluster;
    const { engine, installations, agents } = cluster;
    const remaining = engine.hosts.filter((host) => host !== name && host !== successor);
    const hosts = [...remaining, successor];
    const [leader] = hosts.map((host) => bootOf(cluster, host));
    if (leader === undefined || remaining.length === 0) throw refusal('There is no cluster.');
    const pause = (...without: string[]): Promise<string> => {
      const known = without.filter((host) => installations.knownTo(leader.host).includes(host));
      return this.#vmcl(
        leader.host,
        'ha',
        'pause',
        '--for-change',
        ...known.flatMap((host) => ['--without', host]),
      );
    };
    if (engine.hosts.includes(name)) {
      const isReached = isUp(cluster, name) && installations.of(name) !== undefined;
      if (!isReached && leader.engineUp && ['member', 'unfenced'].includes(engine.lossOf(leader, name).state))
        throw refusal(`${name} cannot be reached, but the cluster does not know it to be down.`);
      await this.#vmcl(leader.host, 'keep-vmware-state').catch(() => undefined);
      await pause(name, successor);
      const sources = isReached && installations.servesCluster(name) ? [...remaining, name] : remaining;
      for (const host of remaining) await this.#catchUp(host, sources);
      if (isReached) await this.#stopUnits(name);
      installations.setCluster(hosts);
      for (const host of remaining.filter((each) => hasCopiedDisks(installations.of(each)?.config)))
        await this.#vmcl(host, 'forget-disk', name, ...(isReached ? [] : ['--keep-files']));
      if (isReached) {
        await cluster.folders.format(diskOf(cluster, name));
        await this.#clean(name);
      }
      engine.setHosts(hosts);
      this.#forgetDocuments(name);
    }
    await this.#catchUp(successor, remaining);
    agents.start(bootOf(cluster, successor));
    await pause();
    engine.groups.add(successor);
    await this.#vmcl(leader.host, 'ha', 'resume');
    await this.#until('all quorum disks are mounted', () =>
      hosts.every((host) => engine.groups.placement(host)?.state === 'started'),
    );
    cluster.tell(name, `is replaced with ${successor}`);
  }

  async add(name: string): Promise<void> {
    if (this.#quorate(this.#cluster.engine.hosts.filter((host) => host !== name)).length === 0)
      throw refusal('There is no cluster.');
    await this.grow([name]);
  }

  /** Deploys a cluster of the present hosts and these. */
  async grow(added: readonly string[]): Promise<void> {
    const cluster = this.#cluster;
    const { engine, installations, agents } = cluster;
    const hosts = [...new Set([...this.hosts, ...added])];
    const boots = hosts.map((name) => bootOf(cluster, name));
    // systemd starts no unit during a shutdown.
    const leaving = boots.find((boot) => added.includes(boot.host) && cluster.shuttingDown.has(boot));
    if (leaving !== undefined) throw refusal(`${leaving.host} is shutting down.`);
    const unfit = hosts.find((name) => !cluster.host(name).hypervisorAnswers);
    if (unfit !== undefined) throw refusal(`libvirt on ${unfit} does not answer.`);
    for (const boot of boots.filter(({ host }) => isAlone(installations.of(host)?.config))) {
      await onHost(cluster, boot.host, () => agents.stop(boot));
      await this.#deleteRunFiles(boot.host, ['homes', aloneFolder]);
    }
    await this.#configure(hosts);
    engine.isQuiesced = false;
    engine.setHosts(hosts);
    for (const boot of boots.filter(({ life }) => !life.over)) cluster.startEngine(boot);
    try {
      await this.#until('all hosts are members', () => boots.every((boot) => engine.hasQuorum(boot)));
    } finally {
      for (const name of hosts) engine.groups.add(name);
      engine.settle();
      for (const boot of boots) agents.start(boot);
    }
    await this.#until('all quorum disks are mounted', () =>
      hosts.every((name) => engine.groups.placement(name)?.state === 'started'),
    );
    await sleepOn(cluster.options.clock, verifyMs);
    this.#quorate(hosts);
    cluster.tell('', `the cluster has grown to ${hosts.join(' ')}`);
  }

  /** Removes the cluster. `keep` continues as a single host, and VMs keep running where they are. */
  async shrink(keep: string): Promise<void> {
    const cluster = this.#cluster;
    const { engine, installations } = cluster;
    if (!engine.hosts.includes(keep)) throw refusal(`${keep} is not a host of this cluster.`);
    const hosts = engine.hosts
      .map((name) => bootOf(cluster, name).host)
      .filter((name) => installations.of(name) !== undefined);
    const hasQuorum = (name: string): boolean => engine.hasQuorum(bootOf(cluster, name));
    const hasUnits = (name: string): boolean => installations.of(name)?.hasUnits === true;
    const fetched = await this.#vmcl(keep, 'keep-copies').catch(() => undefined);
    if (fetched === undefined && hosts.some(hasUnits))
      throw refusal(`${keep} could not fetch the record of copies.`);
    const silent = fetched?.split('\n') ?? [];
    if (
      !hasQuorum(keep) &&
      hosts.some((name) => hasUnits(name) && (silent.includes(name) || hasQuorum(name)))
    )
      throw refusal(`${keep} has no quorum, and other hosts have, or do not answer it.`);
    await this.#vmcl(keep, 'keep-vmware-state').catch(() => undefined);
    engine.isQuiesced = true;
    const stops = await Promise.allSettled(hosts.map((name) => this.#stopUnits(name, name === keep)));
    for (const stop of stops) if (stop.status === 'rejected') throw stop.reason;
    for (const name of hosts) await this.#stopEngine(name);
    for (const name of hosts) {
      await cluster.folders.format(diskOf(cluster, name));
      await (name === keep ? this.#deleteRunFiles(name, ['homes']) : this.#clean(name));
    }
    cluster.heartbeats.forget(keep);
    engine.setHosts([]);
    engine.forget();
    await cluster.agents.stop(bootOf(cluster, keep));
    installations.setSingle(keep);
    cluster.agents.start(bootOf(cluster, keep));
    cluster.tell(keep, 'continues as a single host');
  }

  /** New hosts fetch what the members know before their engine starts. If they cannot, they do not join. */
  async #configure(hosts: readonly string[]): Promise<void> {
    const { engine, installations } = this.#cluster;
    const members = engine.hosts.filter((name) => installations.servesCluster(name));
    const isNew = (name: string): boolean =>
      !engine.hosts.includes(name) || installations.of(name) === undefined;
    const newcomers = members.length === 0 ? [] : hosts.filter(isNew);
    installations.setCluster(hosts);
    for (const name of newcomers) installations.disable(name, 'hasEngine');
    try {
      for (const name of newcomers) await this.#catchUp(name, members);
    } catch (error) {
      installations.setCluster(engine.hosts);
      for (const name of newcomers)
        for (const part of ['hasUnits', 'hasEngine'] as const) installations.disable(name, part);
      throw error;
    }
    installations.setCluster(hosts);
  }

  async #catchUp(name: string, sources: readonly string[]): Promise<void> {
    const others = sources.filter((source) => source !== name);
    if (others.length > 0) await this.#vmcl(name, 'catch-up', ...others);
  }

  #forgetDocuments(name: string): void {
    const { engine } = this.#cluster;
    const own = Object.values(hostDocuments).map((nameOf) => nameOf(name));
    engine.documents.forget((document) => own.includes(document) || isDiskNote(name, document));
    engine.notifyWatchers();
  }

  #quorate(hosts: readonly string[]): Boot[] {
    const boots = hosts.map((name) => bootOf(this.#cluster, name));
    const apart = boots.find((boot) => !this.#cluster.engine.hasQuorum(boot));
    if (apart !== undefined) throw refusal(`${apart.host} has no quorum.`);
    return boots;
  }

  #stopUnits(name: string, keepsSettings = false): Promise<void> {
    const cluster = this.#cluster;
    return onHost(cluster, name, async () => {
      const boot = bootOf(cluster, name);
      cluster.heartbeats.stops(name);
      cluster.installations.disable(name, 'hasUnits');
      await cluster.agents.stop(boot);
      if (await cluster.folders.hasState(name, 'autostart.json'))
        await this.#vmcl(name, 'autostart', 'restore');
      if (keepsSettings && (boot.engineUp || !(await cluster.folders.hasState(name, documentsFolder))))
        await this.#vmcl(name, 'keep-settings');
    });
  }

  #stopEngine(name: string): Promise<void> {
    const cluster = this.#cluster;
    return onHost(cluster, name, async (host) => {
      const boot = bootOf(cluster, name);
      await boot.life.receive(cluster.stopEngine(boot));
      cluster.installations.disable(name, 'hasEngine');
      for (const home of [...boot.mounts]) await host.quorumDisks.unmount(home);
    });
  }

  async #clean(name: string): Promise<void> {
    this.#cluster.heartbeats.forget(name);
    await this.#deleteRunFiles(name);
    await this.#cluster.folders.forgetState(name);
    this.#cluster.installations.remove(name);
  }

  /** Default: all. */
  #deleteRunFiles(name: string, files?: readonly string[]): Promise<void> {
    return onHost(this.#cluster, name, async ({ paths }) => {
      for (const file of files ?? (await readdir(paths.run)))
        await rm(join(paths.run, file), { recursive: true, force: true });
    });
  }

  async #vmcl(name: string, ...argv: string[]): Promise<string> {
    const output = new PassThrough({ encoding: 'utf8' });
    const terminal = { input: new PassThrough(), output, error: output };
    const code = await onHost(
      this.#cluster,
      name,
      (host) =>
        new Promise<number>((resolve, reject) => void runVmcl(host, argv, terminal, resolve).catch(reject)),
    );
    if (code !== 0)
      throw new MinimeError({
        kind: 'tool-failed',
        host: name,
        message: `vmcl ${argv.join(' ')}: ${String(output.read())}`,
      });
    return String(output.read() ?? '');
  }

  async #until(what: string, isSo: () => boolean): Promise<void> {
    const { clock } = this.#cluster.options;
    for (const end = clock.elapsed() + stepMs; !isSo(); await sleepOn(clock, lookMs)) {
      if (clock.elapsed() > end)
        throw new MinimeError({ kind: 'timeout', message: `Waited in vain until ${what}.` });
    }
  }
}
