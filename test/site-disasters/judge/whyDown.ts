/*
 * Decides from the world whether a VM that is down could run: from power, quorum, faults and the bytes on disks. What
 * Minime reports or has recorded plays no part. Each reason lasts until a person acts, so waiting is never one.
 */
import { isEsxi, type Scene } from './scene.ts';
import type { Reason } from './verdict.ts';
import type { VmWatch } from './vmWatch.ts';

/** Returns undefined if the VM could run. */
export function whyDown(scene: Scene, vm: VmWatch): Reason | undefined {
  if (vm.strays.hosts.length > 0) return 'other-copy-runs';
  if (vm.hasRival) return 'admin-must-choose';
  const { marksCleanShutdown, marksPowerOff } = scene.site.esxi.switches;
  if (vm.history.hasCrashed && isEsxi(vm.home) && !(marksCleanShutdown && marksPowerOff))
    return 'crash-looks-like-power-off';
  if (vm.history.unprotectedAt !== undefined) return isOwedAutostart(scene, vm) ? undefined : 'unprotected';
  if (!scene.belongs(vm.home)) return 'unprotected';
  if (vm.hasLeftBeforeItsStart) return 'unprotected';
  if (!scene.online.some((host) => scene.hasQuorum(host))) return 'no-quorum';
  if (scene.waitsForFencingAtStartup) return 'not-proved-off';
  const cannotRepeatYet = scene.awaitsRepetition && scene.online.length < scene.members.length;
  if (scene.has('deployment') || cannotRepeatYet) return 'half-deployed';
  return (isEsxi(vm.home) ? whyDownOnEsxi(scene, vm) : whyDownOnKvm(scene, vm)) ?? whyLeftToAdmin(scene, vm);
}

/** Nothing is broken now, but after what has happened, Minime leaves the start to a person. */
function whyLeftToAdmin(scene: Scene, vm: VmWatch): Reason | undefined {
  if (vm.awaitsStartAfterRestore) return 'restore-has-failed';
  if (vm.history.ranWithoutQuorum) return 'started-without-quorum';
  if (vm.history.hasFailedTooOften) return 'failed-too-often';
  return scene.hasLostPartnerAtJoin ? 'pair-had-just-met' : undefined;
}

/** A VM that has never left its host keeps its autostart, whether Minime protects it or not. */
function isOwedAutostart(scene: Scene, vm: VmWatch): boolean {
  const { host, at } = vm.last;
  return (
    vm.hasFirstAutostart &&
    vm.history.unprotectedAt !== undefined &&
    scene.wasSwitchedOnSince(host, Math.max(at, vm.history.unprotectedAt)) &&
    scene.damage === 0
  );
}

const canStartVms = (scene: Scene, host: string): boolean =>
  scene.online.includes(host) &&
  scene.hasQuorum(host) &&
  !scene.isStoppingEngine(host) &&
  scene.outForUpdate !== host &&
  !scene.has(`libvirt-dies ${host}`, `maintenance ${host}`);

const lacksQuorumDisk = (scene: Scene, home: string): boolean =>
  scene.has(`lose-disk ${home}`, `stall-disk ${home}`, `read-only-disk ${home}`);

function whyDownOnKvm(scene: Scene, vm: VmWatch): Reason | undefined {
  const { home } = vm;
  if (lacksQuorumDisk(scene, home)) return 'quorum-disk-is-away';
  const { sentTo } = vm.history;
  const isSilent = (host: string): boolean =>
    scene.online.includes(host)
      ? !scene.hasQuorum(host)
      : scene.leftNoWord.has(host) && !scene.isProvedOff(host);
  if (sentTo !== undefined && sentTo !== home && isSilent(sentTo)) return 'not-proved-off';
  const isShared = vm.currentCopies.some(({ disk }) => disk.startsWith('/shared'));
  if (!isShared && scene.online.includes(home) && scene.lacksDataDisk(home)) return 'data-disk-has-failed';
  // The other host may run it from its replica.
  if (vm.replica !== undefined && scene.hasPartnerWithoutSbd(home)) return 'not-proved-off';
  if (scene.online.includes(home) && scene.hasQuorum(home))
    return canStartVms(scene, home) ? whyNoRoom(scene, vm, [home]) : 'host-is-unfit';
  if (!isShared && vm.replica === undefined) return 'disk-is-away';
  if (!scene.isProvedOff(home)) return 'not-proved-off';
  const hosts = isShared ? scene.members : vm.replicaHosts;
  if (hosts.length === 0) return 'no-replica-within-limit';
  const missed = isShared ? undefined : scene.missedShutdownOf.get(home);
  if (hosts.every((host) => missed?.includes(host))) return 'replica-missed-the-shutdown';
  const able = hosts.filter((host) => canStartVms(scene, host));
  return able.length > 0 ? whyNoRoom(scene, vm, able) : 'no-host';
}

const whyNoRoom = (scene: Scene, { name }: VmWatch, hosts: readonly string[]): Reason | undefined =>
  hosts.some((host) => scene.hasRoom(host, name)) ? undefined : 'no-room';

const isWell = (scene: Scene, host: string): boolean =>
  scene.isUp(host) &&
  !scene.has(`unplug ${host}`, `lose-storage ${host}`, `hostd-hangs ${host}`, `plan-stop ${host}`);

function whyDownOnEsxi(scene: Scene, vm: VmWatch): Reason | undefined {
  const { home } = vm;
  if (!scene.canHaveKeeper) return 'no-keeper';
  // A start that waits for an answer holds the VM's locks, and nobody can answer it on a silent host.
  const isLockedAway = scene.site.esxi
    .registrations(vm.name)
    .some(
      ({ host, run }) =>
        host.name !== home &&
        run?.question !== undefined &&
        scene.has(`unplug ${host.name}`, `hostd-hangs ${host.name}`),
    );
  if (isLockedAway) return 'host-is-unfit';
  if (isWell(scene, home)) return undefined;
  const canBeFenced = scene.isUnpluggedAndEmpty(home) && scene.isProvedOff(home);
  if ((scene.isUp(home) && !canBeFenced) || scene.has(`plan-stop ${home}`)) return 'host-is-unfit';
  const others = [...scene.protectedHosts].filter((host) => isWell(scene, host));
  const isShared = vm.currentCopies.some(({ disk }) => scene.isOnSharedDatastore(disk));
  if (isShared && others.length > 0) return undefined;
  const hasReplica = !isShared && vm.replica?.isWished === true;
  if (!hasReplica && !(vm.mayGoToKvm && !vm.isKvmWithdrawn && vm.hasOwnPoint))
    return isShared ? 'no-host' : 'disk-is-away';
  if (!vm.definedOn.filter(isEsxi).every((host) => scene.isProvedOff(host) || isWell(scene, host)))
    return 'not-proved-off';
  // An earlier host that is off would start the VM at its boot, and no lock would stop it then.
  const startsAtBoot = scene.site.esxi
    .registrations(vm.name)
    .some(({ host, autostart }) => autostart && host.name !== home && !scene.isUp(host.name));
  if (startsAtBoot) return 'not-proved-off';
  const hosts = hasReplica ? vm.replicaHosts : scene.members;
  if (hosts.length === 0) return 'no-replica-within-limit';
  // A Linux host that has left without a word may have got the VM since.
  if (
    !hosts.some(isEsxi) &&
    scene.members.some((host) => scene.leftNoWord.has(host) && !scene.isProvedOff(host))
  )
    return 'not-proved-off';
  return hosts.some((host) => others.includes(host) || canStartVms(scene, host)) ? undefined : 'no-host';
}
