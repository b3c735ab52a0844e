import { join } from 'node:path';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import {
  changeDefinition,
  crashVm,
  cutLink,
  fillDisk,
  healNetwork,
  overwrite,
  partition,
  setDiskFault,
  setStartFault,
  shutDownVm,
  startVm,
  tamperedText,
} from '../../../src/embedded/breakage.ts';
import type { EmbeddedCluster } from '../../../src/embedded/embeddedCluster.ts';
import {
  cutPath,
  endStall,
  powerOffVm,
  restoreDisk,
  setPoisonPillDisk,
  snapshotDisk,
  snapshotVm,
  stallDisk,
  takeSnapshot,
} from '../../../src/embedded/testing/breakage.ts';
import type { DiskFault } from '../../../src/embedded/world/sharedStorage.ts';
import { confirmFence } from '../../../src/host/actions/drill/confirmOff.ts';
import { beginMaintenance, endMaintenance } from '../../../src/host/actions/migration/calls.ts';
import { migrateVm } from '../../../src/host/actions/vms/migrate.ts';
import { decideVmAnywhere } from '../../../src/host/api/decideVm.ts';
import { setNotifications } from '../../../src/host/cluster/notify/settings.ts';
import { diskOf } from '../../../src/host/cluster/quorum-disk/ownDisk.ts';
import type { Host } from '../../../src/host/host.ts';
import { acceptDisk } from '../../../src/host/protection/sync/run-record/noteDisk.ts';
import type { Action } from './commands.ts';
import { leftToAdmins } from './outcome.ts';

/**
 * Runs one action of a script on the cluster. `owner`: the host that wrote the journal step that triggered
 * it.
 */
export async function act(cluster: EmbeddedCluster, { name, given }: Action, owner?: string): Promise<void> {
  const action = actions[name];
  if (action === undefined) throw new Error(`nobody can ${name}`);
  cluster.tell('', `> ${[name, ...given].join(' ')}`);
  await action(cluster, given, owner);
}

type Doing = (cluster: EmbeddedCluster, given: string[], owner?: string) => void | Promise<void>;

const eachHost =
  (work: (cluster: EmbeddedCluster, host: string) => void): Doing =>
  (cluster, hosts) => {
    for (const host of hosts.length === 0 ? cluster.hosts.keys() : hosts) work(cluster, host);
  };

/** Runs `work` as if the console had requested it. A host that is off or has no quorum refuses. */
function onHost(cluster: EmbeddedCluster, name: string, work: (host: Host) => Promise<void>): void {
  const { boot } = cluster.host(name);
  if (boot === undefined || !boot.booted) return;
  const { host, life } = cluster.program(boot);
  void work(host)
    .catch((error: unknown) => cluster.tell(name, `refuses: ${toErrorInfo(error).message}`))
    .finally(() => life.end());
}

const startFault =
  (kind: 'fails' | 'hangs' | 'hangs-undying'): Doing =>
  (cluster, [vm = '', host = '', times]) => {
    const fault = { kind, ...(times === undefined ? {} : { times: Number(times) }) };
    setStartFault(cluster, vm, host, fault);
  };

const diskFault =
  (fault: DiskFault | undefined): Doing =>
  (cluster, [home = '']) =>
    setDiskFault(cluster, home, fault);

function breakVmStorage(cluster: EmbeddedCluster): void {
  for (const host of cluster.hosts.keys())
    for (const { name } of cluster.guests.all()) setStartFault(cluster, name, host, { kind: 'fails' });
}

function loseStorage(cluster: EmbeddedCluster): void {
  breakVmStorage(cluster);
  for (const home of cluster.disks.keys()) setDiskFault(cluster, home, 'gone');
  for (const host of cluster.hosts.keys()) cluster.heartbeats.cutOff(host);
}

function repairDisks(cluster: EmbeddedCluster): void {
  for (const host of cluster.hosts.keys()) cluster.heartbeats.reconnect(host);
  setPoisonPillDisk(cluster, true);
  for (const home of cluster.disks.keys()) setDiskFault(cluster, home, undefined);
}

/** Sends an admin's decision to the first host that is up. */
function decide(cluster: EmbeddedCluster, vms: readonly string[], what: 'try-again' | 'leave-off'): void {
  const [first] = [...cluster.hosts.values()].filter(({ boot }) => boot?.booted === true);
  if (first === undefined) return;
  for (const vm of vms) onHost(cluster, first.name, (program) => decideVmAnywhere(program, vm, what));
}

/** These take hosts. Without arguments they apply to all hosts. */
const actions: Record<string, Doing> = {
  kill: eachHost((cluster, host) => cluster.kill(host)),
  crash: eachHost((cluster, host) => cluster.crash(host)),
  boot: eachHost((cluster, host) => cluster.powerOn(host)),
  shutdown: (cluster, [host = '']) => {
    void cluster.shutDown(host);
  },
  reboot: (cluster, [host = '']) => {
    void cluster.shutDown(host).then(() => cluster.powerOn(host));
  },
  'soft-reboot': (cluster, [host = '']) => {
    void cluster.softReboot(host);
  },
  /** Fences through another host, like the console's fence test. */
  'fence-test': (cluster, [target = '']) => {
    const asker = [...cluster.hosts.values()]
      .flatMap(({ boot }) => boot ?? [])
      .find((boot) => boot.host !== target && cluster.engine.hasQuorum(boot));
    if (asker !== undefined) void cluster.engine.fence(asker, target).catch(() => undefined);
  },
  /** Stops Corosync and Pacemaker cleanly, as for an update. The VMs keep running. */
  'stop-engine': eachHost((cluster, host) => {
    const { boot } = cluster.host(host);
    if (boot?.booted === true) void cluster.stopEngine(boot);
  }),
  'start-engine': eachHost((cluster, host) => {
    const { boot } = cluster.host(host);
    if (boot?.booted === true) cluster.startEngine(boot);
  }),
  /** Corosync runs there but Pacemaker does not start: `sbd.service` failed because there is no watchdog. */
  'no-pacemaker': eachHost((cluster, host) => void cluster.engine.withoutPacemaker.add(host)),
  'pacemaker-works': eachHost((cluster, host) => {
    cluster.engine.withoutPacemaker.delete(host);
    cluster.engine.settle();
  }),
  /** An admin migrates a VM to a chosen host. */
  migrate: (cluster, [vm = '', to = '']) => {
    const { uuid, holder } = cluster.guests.named(vm);
    if (holder === undefined) return;
    const waiting = { signal: new AbortController().signal, onProgress: () => undefined };
    onHost(cluster, holder.boot.host, (program) => migrateVm(program, { uuid, to }, waiting));
  },
  /** Takes VMs. Without arguments it applies to those that Minime leaves to an admin. */
  'try-again': async (cluster, names) =>
    decide(cluster, names.length > 0 ? names : await leftToAdmins(cluster), 'try-again'),
  'leave-off': (cluster, names) => decide(cluster, names, 'leave-off'),
  maintenance: eachHost((cluster, host) => onHost(cluster, host, beginMaintenance)),
  'end-maintenance': eachHost((cluster, host) =>
    onHost(cluster, host, (program) => endMaintenance(program, { bringHome: false })),
  ),
  'kill-owner': (cluster, _given, owner = '') => cluster.kill(owner),
  'crash-owner': (cluster, _given, owner = '') => cluster.crash(owner),
  'boot-owner': (cluster, _given, owner = '') => cluster.powerOn(owner),
  'mask-agent': eachHost((cluster, host) => {
    const { boot } = cluster.host(host);
    if (boot?.booted === true) cluster.agents.mask(boot);
  }),
  'unmask-agent': eachHost((cluster, host) => {
    const { boot } = cluster.host(host);
    if (boot?.booted === true) cluster.agents.unmask(boot);
  }),
  /** A switch fails, and an admin stops the engine of this host meanwhile. Then the others find each other again. */
  'stop-engine-unseen': (cluster, [host = '']) => {
    const { boot } = cluster.host(host);
    if (boot?.booted !== true) return;
    for (const name of cluster.hosts.keys()) partition(cluster, [name]);
    cluster.options.clock.after(5000, () => void cluster.stopEngine(boot));
    cluster.options.clock.after(8000, () => {
      const others = [...cluster.hosts.keys()].filter((name) => name !== host);
      partition(cluster, others);
    });
  },
  'kill-agent': eachHost((cluster, host) => {
    const { boot } = cluster.host(host);
    if (boot?.booted === true) cluster.agents.kill(boot);
  }),
  /** Kills only the program, not its host. */
  'kill-failover': (cluster, _given, owner = '') => {
    const { boot } = cluster.host(owner);
    if (boot !== undefined) cluster.agents.kill(boot);
  },
  partition,
  'cut-link': (cluster, [link = '0', host]) => cutLink(cluster, Number(link), host),
  /** The firewall of a host drops the calls of these hosts, or of all others. Corosync is not affected. */
  'close-port': (cluster, [host = '', ...to]) =>
    cluster.network.closePort(
      host,
      to.length > 0 ? to : [...cluster.hosts.keys()].filter((name) => name !== host),
    ),
  heal: healNetwork,
  'start-fails': startFault('fails'),
  'start-hangs': startFault('hangs'),
  'start-hangs-undying': startFault('hangs-undying'),
  /** No host can reach the storage of any VM. */
  'vm-storage-gone': breakVmStorage,
  /** No host can reach any shared storage. VMs that run have what they need in memory. */
  'storage-gone': loseStorage,
  /** A power cut of the whole site. The hosts are back at once, and none of their storage is. */
  'boot-without-storage': (cluster) => {
    for (const host of cluster.hosts.keys()) cluster.kill(host);
    loseStorage(cluster);
    setPoisonPillDisk(cluster, false);
    for (const host of cluster.hosts.keys()) cluster.powerOn(host);
  },
  /** These hosts no longer reach the shared folder with the heartbeats. Their VMs run on, as on LUNs. */
  'lose-folder': eachHost((cluster, host) => cluster.heartbeats.cutOff(host)),
  'folder-returns': eachHost((cluster, host) => cluster.heartbeats.reconnect(host)),
  /** Takes `none`, `until-boot`, or the seconds for which the locks of a dead host stay. */
  locks: (cluster, [how = '']) => {
    cluster.guests.locks.behaviour = how === 'none' || how === 'until-boot' ? how : Number(how);
  },
  /** Lays a serial cable between two hosts. */
  serial: (cluster, hosts) => {
    cluster.heartbeats.cables.push(hosts);
    const serialCables = cluster.heartbeats.cables.map((ends) =>
      ends.map((host) => ({ host, port: '/dev/ttyS1' })),
    );
    for (const host of cluster.hosts.keys()) Object.assign(cluster.configOf(host), { serialCables });
  },
  'storage-returns': (cluster) => {
    for (const { startFaults } of cluster.hosts.values()) startFaults.clear();
    repairDisks(cluster);
  },
  'starts-work': eachHost((cluster, host) => cluster.host(host).startFaults.clear()),
  'fencing-fails': eachHost((cluster, host) => {
    cluster.host(host).fencing = 'fails';
  }),
  'fencing-works': eachHost((cluster, host) => {
    cluster.host(host).fencing = 'works';
  }),
  'confirm-fenced': async (cluster, [target = '']) => {
    const confirming = [...cluster.hosts.values()]
      .flatMap(({ boot }) => boot ?? [])
      .find((boot) => cluster.engine.hasQuorum(boot) || cluster.engine.waitsFor(boot) === target);
    if (confirming === undefined) throw new Error('nobody has quorum');
    await confirmFence(cluster.program(confirming).host, target, 'scenario');
  },
  /** From then on, the hosts send notifications by e-mail and webhook. */
  'set-notifications': async (cluster, [host = '']) => {
    const { boot } = cluster.host(host);
    if (boot === undefined) throw new Error(`${host} is off`);
    const settings = {
      email: { to: ['ops@example.net'] },
      webhook: { url: 'https://hooks.example.net/services/T0/secret' },
    };
    await setNotifications(cluster.program(boot).host, settings, { revision: 0, by: 'scenario' });
  },
  'libvirt-dies': eachHost((cluster, host) => {
    cluster.host(host).hypervisorAnswers = false;
  }),
  'libvirt-returns': eachHost((cluster, host) => {
    cluster.host(host).hypervisorAnswers = true;
  }),
  /** An admin takes a snapshot while a backup checkpoint exists. */
  'take-snapshot': (cluster, [vm = '']) => takeSnapshot(cluster, vm),
  'vm-shutdown': (cluster, [vm = '']) => shutDownVm(cluster, vm),
  /** Also stands for a QEMU that gets SIGTERM: the hypervisor's port reports both alike. */
  'vm-crashes': (cluster, [vm = '']) => crashVm(cluster, vm),
  'vm-power-off': (cluster, [vm = '']) => powerOffVm(cluster, vm),
  'vm-start': (cluster, [vm = '', host = '']) => {
    const { boot } = cluster.host(host);
    if (boot === undefined) return;
    startVm(cluster, vm, boot).catch((error: unknown) => {
      cluster.tell(host, `${vm} was not started by hand: ${String(error)}`);
    });
  },
  /** A backup program takes an external snapshot. */
  'snapshot-vm': (cluster, [vm = '']) => {
    if (cluster.guests.named(vm).holder !== undefined) snapshotVm(cluster, vm);
  },
  /** An admin copies its definition to another host and starts it there. */
  adopt: async (cluster, [vm = '', host = '']) => {
    const { uuid } = cluster.guests.named(vm);
    const { boot } = cluster.host(host);
    const domain = [...cluster.hosts.values()].flatMap(({ domains }) => domains.get(uuid) ?? [])[0];
    if (boot === undefined || domain === undefined) throw new Error(`${host} cannot adopt ${vm}`);
    const { hypervisor } = cluster.program(boot).host;
    await hypervisor.define(uuid, domain.content);
    await hypervisor.start(uuid);
  },
  'fill-disk': (cluster, [home = '']) => fillDisk(cluster, home),
  'stall-disk': (cluster, [home = '']) => stallDisk(cluster, home),
  'disk-answers': eachHost(endStall),
  'read-only-disk': diskFault('read-only'),
  'unreadable-disk': diskFault('unreadable'),
  'lose-disk': diskFault('gone'),
  'snapshot-disk': (cluster, [home = '']) => snapshotDisk(cluster, home),
  'restore-old-disk': (cluster, [home = '']) => restoreDisk(cluster, home),
  /** On the host that has the disk mounted. */
  'accept-disk': async (cluster, [home = '']) => {
    const boot = [...cluster.hosts.values()]
      .flatMap(({ boot }) => boot ?? [])
      .find(({ mounts }) => mounts.has(home));
    if (boot === undefined) throw new Error(`nobody has the disk of ${home}`);
    const { host } = cluster.program(boot);
    const disk = await diskOf(host, home);
    if (disk !== undefined) await acceptDisk(host, disk);
  },
  /** A host cannot reach the quorum disk of another host, or its own. */
  'no-path': (cluster, [host = '', home = '']) => cutPath(cluster, host, home),
  'repair-disk': diskFault(undefined),
  'repair-disks': repairDisks,
  tamper: async (cluster, [vm = '']) => {
    await changeDefinition(cluster, vm, tamperedText);
  },
  /** Which VMs of a host should run is no longer on its quorum disk. */
  'damage-record': async (cluster, [home = '']) => {
    const folder = cluster.disks.get(home)?.folder ?? '';
    await overwrite(cluster, join(folder, 'running.json'), 'damaged');
  },
  'cut-short': async (cluster, [vm = '']) => {
    await changeDefinition(cluster, vm, (text) => text.slice(0, text.length / 2));
  },
};
