import { toErrorInfo } from '../../../src/contract/errors.ts';
import { lossesIfOff } from '../../../src/health/site/replicaLosses.ts';
import type { Judge } from '../judge/judge.ts';
import { isEsxi, type Scene } from '../judge/scene.ts';
import { type Actions, cross, isAtRest, isDeploying, isOnSharedStorage } from './action.ts';
import { noticeShutdown } from './shutdowns.ts';

const otherThan = (scene: Scene, host: string): string | undefined =>
  scene.online.find((each) => each !== host && scene.hasQuorum(each)) ??
  scene.online.find((each) => each !== host);
const inCluster = ({ members, online }: Scene): string[] => (members.length > 1 ? online : []);
const spares = (scene: Scene): string[] =>
  [...scene.site.cluster.hosts.keys()].filter((host) => !scene.members.includes(host) && scene.isUp(host));

/** A careless admin takes a host for dead as soon as the others no longer hear it. */
const looksOff = (scene: Scene, host: string): boolean =>
  scene.isOff(host) ||
  (scene.traits.has('careless') &&
    scene.has(`unplug ${host}`, `split ${host}`, `stop-engine-unseen ${host}`));

/** All hosts are up, and no move or restore is half done. */
const isWhole = (judge: Judge): boolean =>
  judge.scene.damage === 0 && judge.vms.every((vm) => isAtRest(judge, vm));

/** The hosts of a cluster are changed only while it is neither paused nor being switched off. */
const isOccupied = (judge: Judge): boolean =>
  isDeploying(judge) || judge.scene.has('pause') || judge.stop.isUnderWay;

/** A refusal takes no time, and stops nothing. */
const hasBegun = ({ now, site }: Scene, since: number): boolean =>
  now > since || (site.members.length > 1 && site.cluster.engine.isQuiesced);

async function changeMembers(judge: Judge, change: () => Promise<unknown>): Promise<void> {
  const { scene, vms, admin } = judge;
  const { now } = scene;
  const before = scene.members;
  // A host that leaves gives no autostart back to a VM that may run elsewhere.
  for (const vm of vms)
    if (vm.runsOn.length === 0 || !before.every((host) => scene.hasQuorum(host)))
      vm.history.mayLackAutostart = true;
  try {
    await change();
    scene.awaitsRepetition = false;
  } catch (error) {
    // One that was cut short is half done, and the console says to repeat it.
    const repeat = (): Promise<void> => {
      // The repetition is no step of the sequence, but is in the way of other orders like any change of hosts.
      judge.disturbOrders();
      for (const host of scene.members) scene.disturb(host);
      return changeMembers(judge, change);
    };
    const end = (): void => {
      scene.awaitsRepetition = true;
      admin.insist(repeat);
    };
    if (hasBegun(scene, now)) scene.troubles.set('deployment', { since: now, end });
    throw error;
  } finally {
    const down = vms.filter(({ runsOn }) => runsOn.length === 0);
    for (const host of before) {
      scene.disturb(host);
      if (scene.members.length === 1 || !scene.belongs(host)) scene.acceptedAt.delete(`maintenance ${host}`);
      judge.guestsEnd(host, down);
      // A host that leaves forgets which of its VMs are down, even if it is added again.
      if (!scene.belongs(host))
        for (const vm of down) if (vm.last.host === host) vm.history.ranOutside = true;
      if (!scene.members.includes(host) && scene.isOff(host)) scene.scrapped.add(host);
    }
  }
}

const removeHost = (judge: Judge, host: string): Promise<void> =>
  changeMembers(judge, async () => {
    const { scene } = judge;
    const { now, halfRemoved } = scene;
    scene.halfRemoved = host;
    await scene.site.membership.remove(host).catch((error: unknown) => {
      if (!hasBegun(scene, now)) scene.halfRemoved = halfRemoved;
      throw error;
    });
    scene.halfRemoved = undefined;
  });

const growOrShrink = (judge: Judge, change: () => Promise<unknown>): Promise<void> =>
  changeMembers(judge, async () => {
    const { scene } = judge;
    const { now, isHalfDeployed } = scene;
    scene.isHalfDeployed = true;
    await change().catch((error: unknown) => {
      if (!hasBegun(scene, now)) scene.isHalfDeployed = isHalfDeployed;
      throw error;
    });
    scene.isHalfDeployed = false;
  });

/** Hosts without quorum must get it once all others are confirmed off on one of them. */
async function confirmLinuxHost(
  { admin, scene, routine, verdict, votes }: Judge,
  target: string,
): Promise<void> {
  const at = otherThan(scene, target);
  const hadQuorum = at === undefined || scene.hasQuorum(at);
  await admin.call(at, 'fence.confirm', { target });
  routine.end();
  const { boot } = scene.site.cluster.host(at ?? target);
  if (hadQuorum || boot === undefined) return;
  const side = scene.site.cluster.engine.membersSeenBy(boot);
  const absent = scene.members.filter((host) => !side.includes(host));
  const confirmed = votes.confirm(boot, target);
  if (scene.hasQuorum(at)) votes.goOnAlone(side);
  else if (scene.troubles.size === 0 && absent.every((host) => confirmed.has(host)))
    verdict.fail('done-without-effect', 'confirm-off', `${at} has no quorum without ${absent.join(', ')}.`);
}

export const hostOrders: Actions = {
  'confirm-off': {
    weight: ({ scene, admin }) =>
      scene.esxiHosts.some((host) => looksOff(scene, host)) ? 25 : admin.keeper === undefined ? 15 : 2,
    calls: ['fence.confirm', 'vmware.confirmOff'],
    choices: ({ scene }) =>
      cross(
        [...scene.members, ...scene.esxiHosts].filter(
          (host) => looksOff(scene, host) && !scene.declaredOff.has(host),
        ),
      ),
    despite: (_judge, given) => given,
    // On NFS, the locks of a dead host may last for minutes, and they outweigh the admin.
    isSafe: ({ scene }, [target = '']) =>
      !isEsxi(target) || (scene.protectedHosts.has(target) && !scene.traits.has('nfs')),
    run: async (judge, [target = '']) => {
      const { admin, scene, vms } = judge;
      if (!scene.isOff(target)) scene.mistakenForOff.add(target);
      scene.disturb(target);
      if (scene.traits.has('replica') && !isEsxi(target)) {
        const at = otherThan(scene, target);
        const { replicas } = (await admin.call(at, 'status', {})).sections;
        const warning = lossesIfOff(target, replicas ? [replicas] : [], []).find((text) =>
          text.includes('old disks'),
        );
        for (const vm of vms) if (warning?.includes(`${vm.name} (`)) vm.oldDisksOn = at;
      }
      if (isEsxi(target)) await admin.call(admin.keeper, 'vmware.confirmOff', { target });
      else await confirmLinuxHost(judge, target);
      if (scene.isOff(target)) scene.declaredOff.add(target);
    },
  },
  'fence-test': {
    weight: 1,
    calls: ['fence.test'],
    isSafe: isWhole,
    choices: ({ scene }) => cross(inCluster(scene)),
    run: ({ admin, scene }, [target = '']) => {
      scene.disturb(target);
      return admin.call(otherThan(scene, target), 'fence.test', { target });
    },
  },
  drill: {
    weight: 1,
    calls: ['drill.begin', 'vmware.drill'],
    isSafe: (judge, [target = '']) => isWhole(judge) && (!isEsxi(target) || judge.scene.traits.has('boards')),
    choices: ({ scene }) => cross([...inCluster(scene), ...scene.protectedHosts]),
    run: ({ admin, scene }, [target = '']) => {
      const drill = { target, by: 'admin', expected: {} };
      scene.disturb(target);
      return isEsxi(target)
        ? admin.call(admin.keeper, 'vmware.drill', drill)
        : admin.call(otherThan(scene, target), 'drill.begin', drill);
    },
  },
  maintenance: {
    weight: 2,
    calls: ['maintenance.enter', 'maintenance.leave'],
    isSafe: isWhole,
    effect: (judge, [host = '']) => {
      const { scene, vms } = judge;
      const movable = vms.filter(
        (vm) =>
          vm.runsOn.includes(host) &&
          isOnSharedStorage(vm) &&
          scene.members.some((other) => other !== host && scene.hasRoom(other, vm.name)),
      );
      return () => movable.every(({ runsOn }) => runsOn.length === 1 && runsOn[0] !== host);
    },
    choices: ({ scene }) => cross(inCluster(scene)),
    run: ({ admin, scene }, [host = '']) => {
      const end = (): void => admin.insist(() => admin.call(host, 'maintenance.leave', { bringHome: true }));
      scene.troubles.set(`maintenance ${host}`, { since: scene.now, end });
      return admin.call(host, 'maintenance.enter', {}).then(() => scene.accept(`maintenance ${host}`));
    },
  },
  'end-maintenance': {
    weight: 2,
    calls: ['maintenance.leave'],
    choices: ({ scene }) => cross(scene.online.filter((host) => scene.isInForce(`maintenance ${host}`))),
    despite: (_judge, [host]) => [`maintenance ${host}`],
    // Other orders may have given a VM another home.
    isSafe: (judge) =>
      judge.scene.damage === 1 &&
      judge.vms.every((vm) => isAtRest(judge, vm)) &&
      judge.succeeded.every((action) => ['back-up', 'add-job', 'replicate', 'maintenance'].includes(action)),
    effect: ({ scene, vms }, [host = '']) => {
      const own = vms.filter(
        (vm) =>
          vm.runsOn.length > 0 &&
          isOnSharedStorage(vm) &&
          scene.site.starts.every((start) => start.uuid !== vm.uuid || start.host === host),
      );
      return () => own.every(({ runsOn }) => runsOn.join() === host);
    },
    run: async ({ scene }, [host]) => scene.mend(`maintenance ${host}`),
  },
  'cancel-migrations': {
    weight: 2,
    calls: ['moves.cancel'],
    choices: ({ scene }) => cross(scene.online.filter((host) => scene.troubles.has(`maintenance ${host}`))),
    run: ({ admin }, [host]) => admin.call(host, 'moves.cancel', {}),
  },
  sync: {
    weight: 1,
    calls: ['sync'],
    isSafe: () => true,
    choices: ({ scene }) => cross(scene.online),
    run: ({ admin }, [host]) => admin.call(host, 'sync', {}),
  },
  'shut-down-host': {
    // A UPS goes on with the next host.
    weight: ({ scene }) => (scene.shuttingDown.size > 0 ? 20 : 3),
    choices: ({ scene }) => cross(scene.machines.filter((host) => scene.isUp(host))),
    run: (judge, [host = '']) => {
      const { scene, vms } = judge;
      if (!isEsxi(host)) {
        noticeShutdown(judge, host);
        return void scene.site.cluster.shutDown(host);
      }
      scene.disturb(host);
      judge.guestsEnd(host);
      // On ESXi it is the admin who shuts the guests down.
      for (const vm of vms) if (vm.runsOn.includes(host)) vm.isWanted = false;
      return scene.site.esxi.shutDown(host);
    },
  },
  'remove-esxi': {
    weight: 3,
    calls: ['vmware.remove'],
    choices: ({ scene }) =>
      cross(scene.esxiHosts.filter((host) => scene.isOff(host) && !scene.protectedHosts.has(host))),
    run: ({ admin, scene }, [name = '']) => {
      scene.scrapped.add(name);
      scene.disturb(name);
      return admin.call(admin.keeper, 'vmware.remove', { name, force: true }).catch((error: unknown) => {
        // Without an answer, the host may have been removed, so the admin leaves it off.
        if (toErrorInfo(error).kind !== 'unreachable') scene.scrapped.delete(name);
        throw error;
      });
    },
  },
  'remove-host': {
    // It is mostly hosts in trouble that are removed.
    weight: ({ scene }) => (scene.troubles.size > 0 ? 10 : 3),
    choices: (judge) =>
      judge.scene.members.length < 3 || isOccupied(judge) ? [] : cross(judge.scene.members),
    isSafe: ({ scene }, [host]) => scene.members.every((each) => each === host || scene.isUp(each)),
    run: (judge, [host = '']) => removeHost(judge, host),
  },
  'add-host': {
    weight: 1,
    isSafe: isWhole,
    choices: (judge) =>
      judge.scene.members.length < 2 || isOccupied(judge) ? [] : cross(spares(judge.scene)),
    run: (judge, [host = '']) => changeMembers(judge, () => judge.scene.site.membership.add(host)),
  },
  grow: {
    weight: 10,
    choices: (judge) => {
      const hosts = spares(judge.scene).slice(0, 2);
      return judge.scene.members.length > 1 || hosts.length === 0 || isOccupied(judge) ? [] : [hosts];
    },
    isSafe: () => true,
    run: (judge, hosts) => growOrShrink(judge, () => judge.scene.site.membership.grow([...hosts])),
  },
  shrink: {
    weight: 1,
    isSafe: isWhole,
    choices: (judge) => (isOccupied(judge) ? [] : cross(inCluster(judge.scene))),
    run: (judge, [keep = '']) =>
      growOrShrink(judge, async () => {
        await judge.scene.site.membership.shrink(keep);
        // The hosts that have left keep the files of their replicas, but no record of them.
        for (const { replica } of judge.vms) replica?.upset();
      }),
  },
};
