import { existsSync, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { uuidOf } from '../../../src/embedded/description.ts';
import { dataOfFile } from '../../../src/embedded/testing/copies.ts';
import { vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { overlayBitmap } from '../../../src/embedded/world/bitmaps.ts';
import { type Guest } from '../../../src/embedded/world/boot.ts';
import { domainOf } from '../../../src/embedded/world/domains.ts';
import { localFolder } from '../../../src/embedded/world/sharedStorage.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import { stateOf } from '../judge/lineage.ts';
import { type ReplicaImage, replicaImages } from '../judge/replicaImages.ts';
import { esxiLossLimitS, lossLimitS } from '../judge/replicaLoss.ts';
import { isEsxi } from '../judge/scene.ts';
import { type VmWatch } from '../judge/vmWatch.ts';
import { type Action, type Actions, isAtRest, perVm, readWarnings } from './action.ts';
import { turnOff, vmOrders } from './vmOrders.ts';

/** A fault of the disk of a replicated VM that runs. */
const ofDisk = (change: (guest: Guest, judge: Judge) => void): Action => ({
  weight: 4,
  choices: perVm(({ replica, runsOn }) => replica !== undefined && runsOn.length > 0 && []),
  run: (judge, [name = '']) => {
    judge.scene.disturb(name);
    judge.vm(name).replica?.upset();
    for (const guest of judge.scene.site.cluster.guests.copiesOf(judge.vm(name).uuid))
      if (guest.holder !== undefined) change(guest, judge);
  },
});

const runningOnKvm = perVm(
  ({ replica, runsOn }, { scene }) =>
    replica !== undefined && [runsOn.filter((host) => scene.online.includes(host))],
);

/** Forces a replicated VM off, does this to its disk, and starts it again. */
const whileOff = (change: (judge: Judge, vm: VmWatch, guest: Guest, host: string) => unknown): Action => ({
  weight: 4,
  choices: runningOnKvm,
  isSafe: (judge, [name]) => isAtRest(judge, judge.vm(name)),
  run: async (judge, [name = '', host = '']) => {
    const vm = judge.vm(name);
    const guest = judge.scene.site.cluster.host(host).boot?.instances.get(vm.uuid)?.guest;
    judge.scene.disturb(name);
    await turnOff(judge, vm, host, 'force-off');
    if (guest !== undefined && vm.runsOn.length === 0) await change(judge, vm, guest, host);
    await vmOrders.start?.run(judge, [name, host]);
  },
});

/** Its snapshot is from before its first write. */
async function revert({ admin, scene }: Judge, vm: VmWatch, guest: Guest, host: string): Promise<void> {
  const { cluster } = scene.site;
  const path = cluster.at(guest.disk, guest.localTo);
  // An old copy that runs on a host which was wrongly declared dead does not go back with the VM.
  const consent = { state: 0, isFor: (disk: string) => !vm.strays.has(disk) };
  let wasAsked = false;
  const goBack = (): void => {
    wasAsked = true;
    if (guest.holder !== undefined || !existsSync(path)) return;
    writeFileSync(path, Buffer.alloc(statSync(path).size));
    vm.carriedOut(consent);
  };
  cluster.host(host).reverts = new Map([[vm.uuid, goBack]]);
  // Minime rightly refuses a revert during a backup, which a job may have begun by itself. The admin sees that, and waits.
  const isBackingUp = async (): Promise<boolean> =>
    ((await admin.tasksOn(host)) ?? []).some((task) => task.vm.uuid === vm.uuid && task.state === 'running');
  if (scene.traits.has('job')) while (await isBackingUp()) await admin.nextLook();
  await admin.call(host, 'vm.changeSnapshot', { uuid: vm.uuid, change: { what: 'revert', name: 'before' } });
  if (!wasAsked) throw refusal('The order has ended, but libvirt has reverted nothing.');
}

/** As `virsh attach-disk --config`, until it is mended. Embedded guests get no second disk, and track only raw ones. */
function addDisk(judge: Judge, [name = '', host = '', format]: readonly string[]): void {
  const { scene } = judge;
  judge.vm(name).replica?.upset();
  const { cluster } = scene.site;
  const path = `/var/lib/libvirt/images/${name}-more`;
  const edit = (on: string, change: (xml: string) => string): void => {
    const { domains, boot } = cluster.host(on);
    const domain = domains.get(uuidOf(name));
    if (domain === undefined) return;
    domains.set(domain.uuid, {
      ...domainOf({ ...domain.content, xml: change(domain.content.xml) }),
      autostart: domain.autostart,
    });
    if (boot !== undefined) cluster.vmsChanged(boot);
  };
  const disk = `<disk type='file' device='disk'><driver type='${format}'/><source file='${path}'/><target dev='vdz' bus='virtio'/></disk>`;
  writeFileSync(cluster.at(path, host), Buffer.alloc(65_536));
  edit(host, (xml) => (xml.includes('vdz') ? xml : xml.replace('</devices>', `${disk}</devices>`)));
  scene.troubles.set(`add-disk ${name}`, {
    since: scene.now,
    end: () => {
      judge.vm(name).replica?.upset();
      for (const on of cluster.hosts.keys()) edit(on, (xml) => xml.replace(disk, ''));
    },
  });
}

/** The admin goes back to a state that the VM's present disks need not descend from. */
async function startEarlier(
  vm: VmWatch,
  { host, data, lossS }: ReplicaImage & { lossS: number },
  start: () => Promise<unknown>,
): Promise<void> {
  const consent = { state: stateOf({ data }), isFor: (disk: string) => disk.startsWith(`${host}:`) };
  vm.replica?.isOffered(consent.state, lossS);
  await vm.agreeing(consent, start).catch((error: Error) => {
    if (error.message.includes('is the VM now')) vm.carriedOut(consent);
    throw error;
  });
}

const isLost = ({ scene }: Judge, { runsOn, home }: VmWatch): boolean =>
  runsOn.length === 0 && scene.isOff(home);

const diskFailuresOf = (host: string): string[] => [`dead-data-disk ${host}`, `read-only-data-disk ${host}`];

/** The old disks that the console lists for this host. */
async function oldDisksOn({ admin }: Judge, { uuid }: VmWatch, host: string) {
  const { old = [] } = (await admin.call(host, 'status', {})).sections.replicas ?? {};
  return old.filter((each) => each.uuid === uuid);
}

export const replicaOrders: Actions = {
  replicate: {
    weight: 4,
    calls: ['replica.set'],
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [['any', 'never', ...scene.members]]),
    isSafe: (judge, [name, to]) =>
      to === 'never' && judge.scene.damage === 0 && isAtRest(judge, judge.vm(name)),
    run: async (judge, [name = '', to]) => {
      const wish = { name, intervalS: 10, mostLossS: lossLimitS, peer: to === 'any' ? undefined : to };
      judge.scene.disturb(name);
      const { uuid, last, replica } = judge.vm(name);
      const onEsxi = { ...wish, intervalS: 300, mostLossS: esxiLossLimitS, folder: wish.peer && vmFolder };
      await judge.admin.call(
        judge.admin.keeper,
        'replica.set',
        isEsxi(last.host)
          ? { vms: {}, vmware: { [uuid]: to === 'never' ? null : onEsxi } }
          : { vms: { [uuid]: to === 'never' ? null : wish } },
      );
      if (replica === undefined) return;
      if (replica.isWished) replica.upset();
      replica.isWished = to !== 'never';
      replica.peer = wish.peer;
    },
  },
  'start-replica': {
    weight: 8,
    calls: ['replica.start'],
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [scene.online]),
    despite: (judge, [name]) => [judge.vm(name).home, ...diskFailuresOf(judge.vm(name).home)],
    isSafe: (judge, [name, host = '']) => {
      const { scene } = judge;
      const vm = judge.vm(name);
      const { home, hostsWithAnyReplica: holders } = vm;
      if (!isAtRest(judge, vm) || scene.hasLostPartnerAtJoin) return false;
      // The keeper starts a VM of ESXi, wherever its replica is.
      if (isEsxi(home))
        return (
          host === judge.admin.keeper &&
          isLost(judge, vm) &&
          scene.isProvedOff(home) &&
          holders.some((each) => scene.isUp(each))
        );
      return (isLost(judge, vm) || scene.has(...diskFailuresOf(home))) && holders.includes(host);
    },
    effect: (judge, [name, host]) => {
      const vm = judge.vm(name);
      return isEsxi(vm.home) ? () => vm.runsOn.length === 1 : () => vm.runsOn.join() === host;
    },
    run: async (judge, [name, host]) => {
      const { scene, verdict } = judge;
      const { uuid, replica, home } = judge.vm(name);
      const isWell = scene.isCalm && judge.orders.size === 0;
      const { lossS, warning = '' } = await judge.admin.call(host, 'replica.start', { uuid });
      if (isWell && warning.includes(`${home} forces ${name} off`))
        verdict.fail('writes-lost', 'handed over although it is well', warning);
      readWarnings(judge, judge.vm(name), [warning]);
      if (replica === undefined) return;
      replica.acceptedS = Math.max(replica.acceptedS, lossS);
      replica.isHandedOver ||= / gives .* up\.|no longer has/.test(warning);
      const start = () => judge.admin.call(host, 'replica.start', { uuid, acceptedS: lossS });
      const image = replicaImages(judge.scene, uuid, undefined).find((each) => each.host === host);
      if (image === undefined || !warning.includes('This undoes')) await start();
      else await startEarlier(judge.vm(name), { ...image, lossS }, start);
    },
  },
  'start-old-disks': {
    weight: 12,
    calls: ['replica.start'],
    choices: perVm(
      (vm, { scene }) =>
        vm.replica !== undefined && [
          scene.online.filter((host) =>
            readdirSync(scene.site.cluster.at(localFolder, host)).some(
              (file) => file.startsWith(vm.name) && file.includes('before-failover'),
            ),
          ),
        ],
    ),
    // A host that leaves the cluster keeps the files, but no record of them.
    isSafe: (judge, [name]) =>
      isLost(judge, judge.vm(name)) &&
      !isEsxi(judge.vm(name).home) &&
      isAtRest(judge, judge.vm(name)) &&
      !judge.succeeded.some((action) => ['remove-host', 'shrink', 'discard-old-disks'].includes(action)),
    effect:
      (judge, [name, host]) =>
      () =>
        judge.vm(name).runsOn.join() === host,
    run: async (judge, [name, host = '']) => {
      const { admin, scene } = judge;
      const vm = judge.vm(name);
      const { id = '', files: [file = ''] = [] } = (await oldDisksOn(judge, vm, host)).at(0) ?? {};
      const order = { uuid: vm.uuid, oldDisks: id };
      const { lossS, warning = '' } = await admin.call(host, 'replica.start', order);
      readWarnings(judge, vm, [warning]);
      const data = dataOfFile(scene.site.cluster.at(file, host));
      await startEarlier(vm, { host, data, lossS }, () =>
        admin.call(host, 'replica.start', { ...order, acceptedS: lossS }),
      );
    },
  },
  'discard-old-disks': {
    weight: 2,
    calls: ['replica.discard'],
    isSafe: (judge, [name]) => isAtRest(judge, judge.vm(name)) && judge.vm(name).runsOn.length > 0,
    choices: perVm(({ replica }, { scene }) => replica !== undefined && [scene.online]),
    run: async (judge, [name, host = '']) => {
      const { admin, scene } = judge;
      const files = (await oldDisksOn(judge, judge.vm(name), host)).flatMap((each) => each.files);
      await admin.call(host, 'replica.discard', { uuid: judge.vm(name).uuid });
      const isThere = (file: string): boolean => existsSync(scene.site.cluster.at(file, host));
      for (const end = scene.now + 60_000; files.some(isThere); await admin.nextLook())
        if (scene.now > end) throw refusal('The old disks are still there a minute later.');
    },
  },
  'lose-tracking': ofDisk(({ bitmaps }) => {
    for (const name of bitmaps?.keys() ?? []) if (name !== overlayBitmap) bitmaps?.delete(name);
  }),
  // Only a lie that a start follows can be found within the time of a case.
  'tracking-lies': whileOff((_judge, { replica }, { bitmaps }) => {
    // The first pass finds the lie, and only the second one has compared all blocks.
    replica?.upset(20_000);
    for (const [name, blocks] of bitmaps ?? []) if (name !== overlayBitmap) blocks.clear();
  }),
  revert: { ...whileOff(revert), calls: ['vm.changeSnapshot'] },
  'add-disk': {
    weight: 3,
    choices: (judge) =>
      runningOnKvm(judge)
        // A local disk would tie any other VM to its host, and the judge sees only the first disk.
        .filter(([name]) => !judge.vm(name).currentCopies.some(({ disk }) => disk.startsWith('/shared')))
        .flatMap((given) => ['raw', 'vmdk'].map((format) => [...given, format])),
    run: addDisk,
  },
  'grow-disk': ofDisk((guest, { scene }) => {
    const path = scene.site.cluster.at(guest.disk, guest.localTo);
    if (guest.bitmaps?.has(overlayBitmap) !== true) truncateSync(path, statSync(path).size + 65_536);
  }),
};
