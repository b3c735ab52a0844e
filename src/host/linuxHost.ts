import { join } from 'node:path';
import { hostPaths } from '../contract/hostPaths.ts';
import type { Host, Log } from './host.ts';
import { linuxHeartbeats } from './linux/heartbeats/linuxHeartbeats.ts';
import { readClusterKey, readHostConfig } from './linux/hostConfig.ts';
import { LibvirtHypervisor, type LibvirtOptions } from './linux/libvirt/libvirtHypervisor.ts';
import { orderAgent } from './linux/machine/agentSocket.ts';
import { LinuxMachine } from './linux/machine/linuxMachine.ts';
import { linuxMessenger } from './linux/machine/linuxMessenger.ts';
import { PacemakerEngine } from './linux/pacemaker/pacemakerEngine.ts';
import { Ext4QuorumDisks } from './linux/quorum-disk/ext4QuorumDisks.ts';
import { withFileLock } from './linux/runner/fileLock.ts';
import type { BackupWork } from './ports/backupWork.ts';
import { systemClock } from './ports/clock.ts';
import type { ClusterEngine } from './ports/clusterEngine.ts';
import type { Peers } from './ports/peers.ts';
import type { Runner } from './ports/runner.ts';

const runFolder = '/run/minime';
const lockWaitSeconds = 60;

export interface LinuxHostOptions extends LibvirtOptions {
  /** That of another instance, to share what it learns from events. */
  engine?: ClusterEngine | undefined;
}

/** This machine: libvirt, Corosync and Pacemaker, ext4 quorum disks. */
export function linuxHost(
  version: string,
  log: Log,
  runner: Runner,
  { engine = pacemaker(runner), ...libvirt }: LinuxHostOptions = {},
): Host {
  const machine = new LinuxMachine(runner);
  const host: Host = {
    version,
    clock: systemClock,
    machine,
    hypervisor: new LibvirtHypervisor(runner, runFolder, () => readHostConfig(), libvirt),
    engine,
    quorumDisks: new Ext4QuorumDisks({
      runner,
      machine,
      config: () => readHostConfig(),
      folder: hostPaths.quorumDisks,
      wasFencedSince: (node, since) => engine.wasFencedSince(node, since),
      now: () => systemClock.now(),
      log: (message) => log.info({}, message),
    }),
    config: () => readHostConfig(),
    clusterKey: () => readClusterKey(),
    peers: peersOf(() => host),
    heartbeats: linuxHeartbeats(runFolder),
    messenger: linuxMessenger(runner),
    backupWork,
    exclusively: (what, work, waitS = lockWaitSeconds) =>
      withFileLock(runner, join(runFolder, `${what}.lock`), waitS, work),
    agent: {
      startMoves: () => orderAgent('start-moves'),
      cancelMoves: () => orderAgent('cancel-moves'),
      startOwnVms: () => orderAgent('start-own-vms'),
      startVmsOf: (home) => orderAgent(`start-vms-of ${home}`),
      lookAtBackups: () => orderAgent('look-at-backups'),
      cancelBackupTask: (id) => orderAgent(`cancel-backup-task ${id}`),
    },
    paths: {
      state: hostPaths.state,
      run: runFolder,
      history: hostPaths.history,
      manifest: hostPaths.manifest,
    },
    log,
  };
  return host;
}

const backupWork: BackupWork = {
  do: async (name, params, options) => {
    const { workProcesses } = await import('./backup/worker/workProcess.ts');
    const command = [process.execPath, process.argv[1] ?? '', 'backup', 'work'];
    return await workProcesses(command).do(name, params, options);
  },
};

/** Loaded only if needed: what calls the other hosts, and what answers them, which is most of the program. */
function peersOf(host: () => Host): Peers {
  const load = async (): Promise<Peers> => {
    const { SshPeers } = await import('./linux/ssh/peers.ts');
    const { openProcess } = await import('./linux/ssh/ssh.ts');
    return new SshPeers({
      config: () => readHostConfig(),
      clock: systemClock,
      open: openProcess,
      local: async (_self, name, params, options) =>
        (await import('./api/peers/local.ts')).callLocally(host(), name, params, options),
    });
  };
  let loaded: Promise<Peers> | undefined;
  const peers = (): Promise<Peers> => {
    loaded ??= load();
    return loaded;
  };
  return {
    call: async (to, name, params, options) => await (await peers()).call(to, name, params, options),
    warmUp: async () => await (await peers()).warmUp(),
  };
}

const pacemaker = (runner: Runner): ClusterEngine =>
  new PacemakerEngine({
    runner,
    fencingMethod: async () => (await readHostConfig().catch(() => undefined))?.fencing.method,
    eventsPath: join(hostPaths.state, 'events.log'),
  });
