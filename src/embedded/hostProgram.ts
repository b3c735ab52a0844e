import { join } from 'node:path';
import { MinimeError } from '../contract/errors.ts';
import type { DispatchCallName, DispatchCallParams } from '../contract/host-api/dispatchProtocol.ts';
import { type HostConfig, hasCopiedDisks, isAlone } from '../contract/host-api/manifest.ts';
import { aloneFolder, documentsFolder } from '../contract/hostPaths.ts';
import { aloneEngine } from '../host/adapters/linux/alone/aloneEngine.ts';
import { folderAsDisk } from '../host/adapters/linux/alone/folderAsDisk.ts';
import { dispatchHandlers } from '../host/api/peers/handlers.ts';
import type { Host, Log } from '../host/host.ts';
import { useCopiedDisks } from '../host/store/mirrors/copiedDisks.ts';
import { embeddedBackupWork } from './backup/embeddedBackupWork.ts';
import type { ClusterParts } from './clusterParts.ts';
import type { DiskPatience } from './files/diskPatience.ts';
import { EmbeddedClusterEngine } from './ports/embeddedClusterEngine.ts';
import { embeddedGuests, embeddedUplinks } from './ports/embeddedGuests.ts';
import { EmbeddedHypervisor } from './ports/embeddedHypervisor.ts';
import { EmbeddedMachine } from './ports/embeddedMachine.ts';
import { embeddedMessenger } from './ports/embeddedMessenger.ts';
import { EmbeddedPackages } from './ports/embeddedPackages.ts';
import { EmbeddedPeers } from './ports/embeddedPeers.ts';
import { EmbeddedQuorumDisks, embeddedMounts } from './ports/embeddedQuorumDisks.ts';
import { migrate } from './ports/migration.ts';
import type { Boot } from './world/boot.ts';
import { clockIn, Life, type Program, portIn } from './world/life.ts';
import { addressOf } from './world/network.ts';

const lockWaitS = 60;

const noAgent = (): MinimeError =>
  new MinimeError({ kind: 'unreachable', message: 'The agent does not run.' });

/** Starts the host program on an embedded host. The counterpart of `linuxHost`. */
export function hostProgram(
  cluster: ClusterParts,
  boot: Boot,
  name: string,
  patience: DiskPatience,
): Program {
  const { clock, timing, files, version, onLog } = cluster.options;
  const life = new Life(boot.life);
  const view = cluster.hostFiles.show(name, { life, boot, patience });
  const seemsAlone = cluster.options.description.alone === true;
  const deployed = cluster.configOf(boot.host);
  const config: HostConfig = seemsAlone
    ? { ...deployed, fencing: { method: 'none', devices: [] } }
    : deployed;
  // As on a real host, a program that runs sees when hosts are added or removed.
  const configNow = (): HostConfig =>
    seemsAlone || cluster.bare !== undefined ? config : cluster.configOf(boot.host);
  const embedded = cluster.host(boot.host);
  const log =
    (level: 'info' | 'warn' | 'error'): Log['info'] =>
    (fields, message) => {
      if (!life.over) onLog({ host: boot.host, level, fields, message });
    };
  const agent = () => cluster.agents.of(cluster.host(boot.host).boot);
  const host: Host = {
    version,
    clock: clockIn(life, clock, embedded.wallClock),
    machine: portIn(
      life,
      new EmbeddedMachine(
        clock,
        embedded,
        boot,
        { address: addressOf([...cluster.hosts.keys()].indexOf(boot.host), 0), prefixLength: 24 },
        cluster.guests,
        () => cluster.reset(boot.host),
        () => void cluster.shutDown(boot.host),
      ),
    ),
    hypervisor: portIn(
      life,
      new EmbeddedHypervisor({
        clock,
        timing,
        host: embedded,
        boot,
        guests: cluster.guests,
        power: cluster.powerOf(boot),
        migrate: (uuid, target, options) => migrate(cluster, boot, uuid, target, options),
        onDefined: (domain) => cluster.adoptDisk(domain, boot.host),
        onChange: () => cluster.vmsChanged(boot),
        tell: (text) => cluster.tell(boot.host, text),
      }),
    ),
    engine: portIn(
      life,
      new EmbeddedClusterEngine({
        watchdogIdentity: () => embedded.watchdog?.identity ?? 'Embedded watchdog',
        clock,
        timing,
        boot,
        wallClock: embedded.wallClock,
        get hosts() {
          return cluster.installations.knownTo(boot.host);
        },
        clusterName: config.clusterName,
        isAlone: seemsAlone,
        isDiskless: cluster.options.description.sharesNothing === true,
        machine: embedded,
        start: (parts) => cluster.startEngine(boot, parts),
        // During a shutdown, systemd lets only Pacemaker be stopped out of its order.
        stop: (parts) => cluster.stopEngine(boot, cluster.shuttingDown.has(boot) ? 'pacemaker' : parts),
        network: cluster.network,
        engine: cluster.engine,
        isUp: (other) => cluster.host(other).boot?.engineUp === true,
        lacksAgent: (other) => cluster.agents.isMissed(other),
        inMaintenance: () => cluster.bare?.inMaintenance ?? cluster.engine.isQuiesced,
      }),
    ),
    quorumDisks: portIn(
      life,
      new EmbeddedQuorumDisks({
        clock,
        timing,
        files,
        boot,
        view,
        disks: cluster.disks,
        config,
        wasFencedSince: (other, since) => cluster.engine.wasFencedSince(other, since),
      }),
    ),
    peers: portIn(
      life,
      new EmbeddedPeers({
        clock,
        timing,
        from: boot.host,
        reaches: (other) => cluster.reaches(boot, other),
        answer: (other, call, params) => answer(cluster, other, boot.host, call, params),
        answerMyself: (call, params) => callOf(host, boot.host, call, params),
      }),
    ),
    heartbeats: portIn(life, {
      heard: async () => (hasCopiedDisks(config) ? [] : cluster.heartbeats.heardBy(boot.host)),
      fencedRun: async () =>
        boot.engineUp && !boot.isPacemakerStopped && boot.stoppedEngineOf !== boot.engineSince
          ? `${boot.id} ${boot.engineSince}`
          : undefined,
    }),
    messenger: portIn(
      life,
      embeddedMessenger(
        (text) => cluster.tell(boot.host, text),
        (mail) => cluster.options.onMail?.({ ...mail, host: boot.host }),
      ),
    ),
    guests: portIn(life, embeddedGuests(cluster, boot)),
    uplinks: portIn(life, embeddedUplinks(embedded)),
    backupWork: portIn(life, embeddedBackupWork(cluster, boot, life)),
    // ESXi hosts and the gateway are on the side of a partition that was not split off.
    vmware: cluster.esxi.portFor({
      host: boot.host,
      life,
      isConnected: () =>
        cluster.network.keepsGateway.has(boot.host) || cluster.network.connected(boot.host, 'the gateway'),
    }),
    packages: () => life.receive(Promise.resolve(portIn(life, new EmbeddedPackages(cluster, boot)))),
    config: () => life.receive(Promise.resolve(configNow())),
    clusterKey: () => life.receive(Promise.resolve(cluster.clusterKeyOf(boot.host))),
    agent: {
      startMoves: async () => agent()?.startMoves(),
      cancelMoves: async () => agent()?.cancelMoves(),
      startOwnVms: async () => agent()?.startOwnVms(),
      startVmsOf: async (home) => agent()?.startVmsOf(home),
      lookAtBackups: async () => await agent()?.lookAtBackups(),
      stopWithSite: async () => {
        const running = agent();
        if (running === undefined) throw noAgent();
        await running.stopWithSite();
      },
      cancelBackupTask: async (id) => {
        const running = agent();
        if (running === undefined) throw noAgent();
        await running.cancelBackupTask(id);
      },
    },
    exclusively: (what, work, waitS = lockWaitS) =>
      life.receive(boot.locks.hold(what, life, { clock, waitMs: waitS * 1000 }, work)),
    paths: {
      state: join(view, 'state'),
      run: join(view, 'run'),
      history: join(view, 'history'),
      manifest: null,
    },
    log: { info: log('info'), warn: log('warn'), error: log('error') },
  };
  if (isAlone(config)) {
    const own = join(host.paths.run, aloneFolder);
    const folders = { kept: join(host.paths.state, documentsFolder), run: join(own, documentsFolder) };
    host.engine = portIn(life, aloneEngine(config, folders));
    host.quorumDisks = portIn(life, folderAsDisk(host.machine, boot.host, own));
  }
  if (hasCopiedDisks(config)) useCopiedDisks(host, portIn(life, embeddedMounts(host, boot)));
  return { life, host };
}

/**
 * Answers another host like `vmcl dispatch`: with a new program for each request. Never settles if this host
 * dies first.
 */
async function answer(
  cluster: ClusterParts,
  name: string,
  asker: string,
  call: DispatchCallName,
  params: unknown,
): Promise<unknown> {
  const { boot } = cluster.host(name);
  if (boot === undefined) return new Promise(() => undefined);
  const { host, life } = cluster.program(boot);
  return await new Promise((resolve, reject) => {
    const cutOff = (): void =>
      reject(new MinimeError({ kind: 'unreachable', message: `${name} does not answer.`, host: name }));
    life.onEnd(() => {
      if (boot.life.over) cluster.options.clock.after(cluster.options.timing.deadPeerMs, cutOff);
    });
    callOf(host, asker, call, params)
      .finally(() => life.end())
      .then(resolve, reject);
  });
}

const callOf = <K extends DispatchCallName>(
  host: Host,
  asker: string,
  call: K,
  params: unknown,
): Promise<unknown> => dispatchHandlers(host, asker)[call](params as DispatchCallParams<K>);
