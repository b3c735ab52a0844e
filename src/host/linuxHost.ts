import { join } from 'node:path';
import { hasCopiedDisks, isAlone } from '../contract/host-api/manifest.ts';
import { aloneFolder, documentsFolder, hostPaths } from '../contract/hostPaths.ts';
import { aloneEngine } from './adapters/linux/alone/aloneEngine.ts';
import { folderAsDisk } from './adapters/linux/alone/folderAsDisk.ts';
import { linuxNetwork } from './adapters/linux/bulk/network.ts';
import { Transfer } from './adapters/linux/bulk/transfer.ts';
import { fencedRun, linuxHeartbeats } from './adapters/linux/heartbeats/linuxHeartbeats.ts';
import { linuxHooks } from './adapters/linux/hooks/linuxHooks.ts';
import { configAtStart, readClusterKey, readHostConfig } from './adapters/linux/hostConfig.ts';
import { LinuxGuests } from './adapters/linux/libvirt/guests/linuxGuests.ts';
import { LibvirtHypervisor, type LibvirtOptions } from './adapters/linux/libvirt/libvirtHypervisor.ts';
import { libvirtPaths } from './adapters/linux/libvirt/paths.ts';
import { linuxVolumes } from './adapters/linux/libvirt/storage/linuxVolumes.ts';
import { agentBySocket } from './adapters/linux/machine/agentSocket.ts';
import { journalChangeLog } from './adapters/linux/machine/changeLog.ts';
import { LinuxMachine } from './adapters/linux/machine/linuxMachine.ts';
import { linuxMessenger } from './adapters/linux/machine/linuxMessenger.ts';
import { LinuxUplinks } from './adapters/linux/machine/linuxUplinks.ts';
import { PacemakerEngine } from './adapters/linux/pacemaker/pacemakerEngine.ts';
import { bindMounts } from './adapters/linux/quorum-disk/bindMounts.ts';
import { Ext4QuorumDisks } from './adapters/linux/quorum-disk/ext4QuorumDisks.ts';
import { withFileLock } from './adapters/linux/runner/fileLock.ts';
import { linuxSelfTests } from './adapters/linux/self-test/linuxSelfTests.ts';
import { openProcess } from './adapters/linux/ssh/ssh.ts';
import { esxiHosts, startHostsProcess } from './adapters/vmware/esxi/esxiHosts.ts';
import { withPacedDisks } from './adapters/vmware/wire/withPacedDisks.ts';
import { withWorkstation } from './adapters/vmware/workstation/withWorkstation.ts';
import { workProcesses } from './backup/worker/workProcess.ts';
import type { Host, Log } from './host.ts';
import { systemClock } from './ports/clock.ts';
import type { ClusterEngine } from './ports/clusterEngine.ts';
import type { Peers } from './ports/peers.ts';
import type { Runner } from './ports/runner.ts';
import type { VmwareHosts } from './ports/vmware.ts';
import { useCopiedDisks } from './store/mirrors/copiedDisks.ts';

const runFolder = '/run/minime';
const lockWaitSeconds = 60;

export interface LinuxHostOptions extends LibvirtOptions {
  /** That of another instance, to share what it learns from events. */
  engine?: ClusterEngine | undefined;
  /** That of all instances, to share its process. */
  vmware?: VmwareHosts | undefined;
}

/** `isApart`: a process of its own talks to the ESXi hosts. */
export function linuxVmware(runner: Runner, isApart = false): VmwareHosts {
  const folder = join(runFolder, 'esxi');
  const hosts = withWorkstation(
    esxiHosts({ runner, folder }, isApart ? startHostsProcess : undefined),
    folder,
  );
  const bulk = {
    config: () => readHostConfig(),
    network: linuxNetwork(runner),
    clock: systemClock,
    runFolder,
  };
  return withPacedDisks(hosts, (machine) => new Transfer(bulk, machine).pace);
}

/** This machine: libvirt, and unless it is alone Corosync, Pacemaker and ext4 quorum disks. */
export function linuxHost(
  version: string,
  log: Log,
  runner: Runner,
  { engine: shared, vmware, ...libvirt }: LinuxHostOptions = {},
): Host {
  const machine = new LinuxMachine(runner);
  const config = configAtStart();
  const alone = isAlone(config) ? config : undefined;
  const own = join(runFolder, aloneFolder);
  const folders = { kept: join(hostPaths.state, documentsFolder), run: join(own, documentsFolder) };
  const engine = shared ?? (alone === undefined ? pacemaker(runner) : aloneEngine(alone, folders));
  const hypervisor = new LibvirtHypervisor(runner, runFolder, () => readHostConfig(), libvirt);
  const host: Host = {
    version,
    clock: systemClock,
    machine,
    hypervisor,
    engine,
    quorumDisks:
      alone !== undefined
        ? folderAsDisk(machine, alone.nodeName, own)
        : new Ext4QuorumDisks({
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
    heartbeats: { ...linuxHeartbeats(runFolder), fencedRun: () => fencedRun(runner) },
    messenger: linuxMessenger(runner, version),
    backupWork: workProcesses([process.execPath, process.argv[1] ?? '', 'backup', 'work']),
    backupHooks: linuxHooks(hostPaths.backupHooks),
    vmware: vmware ?? linuxVmware(runner),
    selfTests: linuxSelfTests(runner, hypervisor),
    bitmaps: async () =>
      (await import('./backup/sources/libvirt/linuxBitmaps.ts')).linuxBitmaps(host, runner),
    logins: async () => (await import('./backup/targets/remote/ordinaryLogins.ts')).ordinaryLogins(runner),
    changeLog: journalChangeLog(runner),
    packages: async () =>
      (await import('./adapters/linux/machine/ownPackages.ts')).ownPackages(
        runner,
        machine,
        join(runFolder, 'update'),
      ),
    volumes: linuxVolumes(runner),
    guests: new LinuxGuests(runner),
    uplinks: new LinuxUplinks(runner, { devices: '/sys/class/net', networks: libvirtPaths.activeNetworks }),
    exclusively: (what, work, waitS = lockWaitSeconds) =>
      withFileLock(runner, join(runFolder, `${what}.lock`), waitS, work),
    agent: agentBySocket,
    paths: {
      state: hostPaths.state,
      run: runFolder,
      history: hostPaths.history,
      manifest: hostPaths.manifest,
    },
    log,
  };
  if (hasCopiedDisks(config)) useCopiedDisks(host, bindMounts(runner, host.quorumDisks));
  return host;
}

/** Loaded on first use: the calls between hosts have most of the schemas, and what answers them is most of the program. */
function peersOf(host: () => Host): Peers {
  let loading: Promise<Peers> | undefined;
  const loaded = (): Promise<Peers> => {
    loading ??= import('./adapters/linux/ssh/peers.ts').then(
      ({ SshPeers }) =>
        new SshPeers({
          config: () => readHostConfig(),
          clock: systemClock,
          open: openProcess,
          local: async (_self, name, params, options) =>
            (await import('./api/peers/local.ts')).callLocally(host(), name, params, options),
        }),
    );
    return loading;
  };
  return {
    call: async (to, name, params, options) => (await loaded()).call(to, name, params, options),
    warmUp: async () => (await loaded()).warmUp(),
  };
}

const pacemaker = (runner: Runner): ClusterEngine =>
  new PacemakerEngine({
    runner,
    fencingMethod: async () => (await readHostConfig().catch(() => undefined))?.fencing.method,
    eventsPath: join(hostPaths.state, 'events.log'),
  });
