import { healNetwork, partition, setDiskFault } from '../../../src/embedded/breakage.ts';
import { endStall, stallDisk } from '../../../src/embedded/testing/breakage.ts';
import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import type { Boot } from '../../../src/embedded/world/boot.ts';
import type { Judge } from '../judge/judge.ts';
import { isEsxi, type Scene } from '../judge/scene.ts';
import { type Action, type Actions, cross, isAtRest, perVm } from './action.ts';

export function cutPower(judge: Judge, host: string): void {
  const { scene } = judge;
  judge.guestsEnd(host);
  for (const { history } of judge.vms.filter(({ runsOn }) => runsOn.includes(host))) {
    history.losesHost();
    if (isEsxi(host) && judge.isReturningAutostart) history.mayLackAutostart = true;
  }
  for (const { history } of judge.vms) history.losesHostInStart(host);
  // Without a shared disk, fencing proves nothing about a boot whose pledge no other host has heard yet.
  const joinedAt = isEsxi(host) ? undefined : scene.site.cluster.host(host).boot?.engineSince;
  if (scene.traits.has('shares-nothing') && joinedAt !== undefined && scene.now - joinedAt < 2000)
    scene.leftNoWord.add(host);
  scene.disturb(host);
  if (isEsxi(host)) scene.site.esxi.cutPower(host);
  else scene.site.cluster.kill(host);
}

function withBoot({ cluster }: VmwareSite, host: string, work: (boot: Boot) => unknown): void {
  const { boot } = cluster.host(host);
  if (boot?.booted === true) work(boot);
}

const running: Action['choices'] = ({ scene }) => cross(scene.machines.filter((host) => scene.isUp(host)));
const inCluster = ({ members, online }: Scene): string[] => (members.length > 1 ? online : []);
const withSharedDisk = (scene: Scene): string[] =>
  scene.traits.has('shares-nothing') ? [] : inCluster(scene);
const esxiHosts = (scene: Scene): string[] => scene.esxiHosts.filter((host) => scene.isUp(host));

/** A site in ruins refuses every order, and so tests little. */
const rarerInRuins =
  (weight: number): Action['weight'] =>
  ({ scene }) =>
    weight / 3 ** scene.damage;

/** A fault of one host that lasts until it is mended. */
export const lasting = (
  name: string,
  weight: number,
  hosts: (scene: Scene) => string[],
  set: (site: VmwareSite, host: string, isBroken: boolean, scene: Scene) => void,
): Actions => ({
  [name]: {
    weight: rarerInRuins(weight),
    choices: ({ scene }) => cross(hosts(scene).filter((host) => !scene.troubles.has(`${name} ${host}`))),
    run: ({ scene }, [host = '']) => {
      scene.troubles.set(`${name} ${host}`, {
        since: scene.now,
        end: () => set(scene.site, host, false, scene),
      });
      set(scene.site, host, true, scene);
    },
  },
});

export const faults: Actions = {
  kill: {
    weight: rarerInRuins(24),
    choices: running,
    run: (judge, [host = '']) => cutPower(judge, host),
  },
  boot: {
    weight: ({ scene }) => 10 * scene.damage ** 2,
    choices: ({ scene }) => cross(scene.machines.filter((host) => scene.isOff(host))),
    run: ({ scene }, [host = '']) => scene.powerOn(host),
  },
  reset: {
    weight: 5,
    choices: running,
    run: (judge, [host = '']) => {
      cutPower(judge, host);
      judge.scene.powerOn(host);
    },
  },
  blackout: {
    weight: 1,
    choices: () => [[]],
    run: (judge) => {
      for (const host of judge.scene.machines) cutPower(judge, host);
      for (const host of judge.scene.machines) judge.scene.powerOn(host);
    },
  },
  'kill-agent': {
    weight: 2,
    choices: ({ scene }) => cross(scene.online),
    run: ({ scene }, [host = '']) => {
      scene.disturb('an agent');
      withBoot(scene.site, host, (boot) => scene.site.cluster.agents.kill(boot));
    },
  },
  'vm-crashes': {
    weight: 1,
    choices: perVm((vm) => [vm.runsOn]),
    run: (judge, [name, host = '']) => {
      const { site } = judge.scene;
      const vm = judge.vm(name);
      vm.history.crashes();
      const isQuiet = judge.scene.damage === 0 && judge.orders.size === 0 && isAtRest(judge, vm);
      vm.history.crashesInARow =
        isQuiet && judge.scene.members.includes(host) ? vm.history.crashesInARow + 1 : 0;
      // A single host restarts a VM that crashes, too.
      if (judge.scene.isHalfDeployed || !judge.scene.members.includes(host)) judge.guestsEnd(host, [vm]);
      judge.scene.disturb(`a guest of ${host}`);
      if (isEsxi(host)) site.esxi.crashVm(vm.name, host);
      else withBoot(site, host, (boot) => site.cluster.powerOf(boot).crash(vm.uuid));
    },
  },
  // The clock stays wrong to the end, and counts as no damage, so the judge expects all that it did before.
  'clock-back': {
    weight: 2,
    choices: ({ scene }) => cross(scene.online, ['5s', '90s', '1200s', '10800s']),
    run: ({ scene: { site } }, [host = '', back = '']) =>
      site.cluster.host(host).wallClock.setBack(site.clock.now(), 1000 * Number.parseInt(back, 10)),
  },
  mend: {
    weight: ({ scene }) => 3 * scene.damage ** 2,
    choices: ({ scene }) =>
      [...scene.troubles.keys()]
        .filter((trouble) => trouble !== 'pause')
        .map((trouble) => trouble.split(' ')),
    run: ({ scene }, trouble) => scene.mend(trouble.join(' ')),
  },
  ...lasting('split', 3, inCluster, ({ cluster }, host, isBroken) =>
    isBroken ? partition(cluster, [host]) : healNetwork(cluster),
  ),
  // The switch is changed, which is what a pause is for. Without one, that only resets all hosts.
  'split-all': {
    weight: ({ routine }) => (routine.isSheltered ? 25 : 0),
    choices: ({ scene }) => (inCluster(scene).length > 1 ? [[]] : []),
    run: ({ scene }) => {
      const { cluster } = scene.site;
      const troubles = scene.members.map((host) => `split ${host}`);
      const end = (): void => {
        healNetwork(cluster);
        for (const trouble of troubles) scene.troubles.delete(trouble);
      };
      for (const trouble of troubles) scene.troubles.set(trouble, { since: scene.now, end });
      for (const host of scene.members) partition(cluster, [host]);
    },
  },
  // Only the cluster's own links fail, so a keeper that is split off still reaches the ESXi hosts, beside the next one.
  ...lasting('split-links', 3, inCluster, ({ cluster }, host, isBroken) => {
    cluster.network.keepsGateway[isBroken ? 'add' : 'delete'](host);
    if (isBroken) partition(cluster, [host]);
    else healNetwork(cluster);
  }),
  // Without its engine a host has no SBD: it can count as fenced, and run on.
  ...lasting('stop-engine', 2, inCluster, (site, host, isBroken) =>
    withBoot(site, host, (boot) =>
      isBroken ? site.cluster.stopEngine(boot) : site.cluster.startEngine(boot),
    ),
  ),
  ...lasting('stop-engine-unseen', 3, inCluster, (site, host, isBroken, { troubles }) => {
    const { cluster } = site;
    if (!isBroken) {
      healNetwork(cluster);
      withBoot(site, host, (boot) => cluster.startEngine(boot));
      return;
    }
    // A switch fails, the engine is stopped meanwhile, and then only the others find each other again.
    const others = site.members.filter((each) => each !== host);
    const isSplit = (): boolean => troubles.has(`stop-engine-unseen ${host}`);
    for (const each of site.members) partition(cluster, [each]);
    site.clock.after(5000, () => isSplit() && withBoot(site, host, (boot) => cluster.stopEngine(boot)));
    site.clock.after(8000, () => isSplit() && partition(cluster, [...others, 'the gateway']));
  }),
  ...lasting('fencing-fails', 1, inCluster, ({ cluster }, host, isBroken) => {
    cluster.host(host).fencing = isBroken ? 'fails' : 'works';
  }),
  ...lasting('libvirt-dies', 1, inCluster, ({ cluster }, host, isBroken) => {
    cluster.host(host).hypervisorAnswers = !isBroken;
  }),
  ...lasting('read-only-disk', 5, withSharedDisk, ({ cluster }, host, isBroken) =>
    setDiskFault(cluster, host, isBroken ? 'read-only' : undefined),
  ),
  ...lasting('lose-disk', 2, withSharedDisk, ({ cluster }, host, isBroken) =>
    setDiskFault(cluster, host, isBroken ? 'gone' : undefined),
  ),
  ...lasting('stall-disk', 1, withSharedDisk, ({ cluster }, host, isBroken) =>
    isBroken ? stallDisk(cluster, host) : endStall(cluster, host),
  ),
  ...lasting(
    'disk-full',
    4,
    (scene) => (scene.traits.has('replica') ? scene.online : []),
    ({ cluster }, host, isBroken) => {
      cluster.host(host).isFull = isBroken;
    },
  ),
  ...lasting(
    'slow-link',
    4,
    (scene) => (scene.traits.has('replica') ? scene.online : []),
    ({ cluster }, host, isBroken) => {
      cluster.host(host).isSlow = isBroken;
    },
  ),
  ...lasting(
    'lose-witness',
    10,
    ({ traits }) => (traits.has('witness') ? ['w'] : []),
    ({ cluster }, _, isBroken) => {
      cluster.network.isWitnessUp = !isBroken;
      cluster.engine.networkChanged();
    },
  ),
  'witness-hiccup': {
    weight: ({ scene }) => (scene.damage > 0 ? 25 : 3),
    choices: ({ scene }) =>
      scene.traits.has('witness') && !scene.has('lose-witness w') ? cross(['2s', '7s', '40s']) : [],
    run: (judge, [time = '']) => {
      const { scene } = judge;
      void faults['lose-witness']?.run(judge, ['w']);
      const trouble = scene.troubles.get('lose-witness w');
      scene.site.clock.after(1000 * Number.parseInt(time, 10), () => {
        if (scene.troubles.get('lose-witness w') === trouble) scene.mend('lose-witness w');
      });
    },
  },
  ...lasting('unplug', 4, esxiHosts, ({ esxi }, host, isBroken) => esxi.set(host, { connected: !isBroken })),
  ...lasting('lose-storage', 2, esxiHosts, ({ esxi }, host, isBroken) => esxi.setStorage(host, !isBroken)),
  ...lasting('hostd-hangs', 1, esxiHosts, ({ esxi }, host, hostdHangs) => esxi.set(host, { hostdHangs })),
  ...lasting('lose-answer', 1, esxiHosts, ({ esxi }, host, isBroken) =>
    esxi.set(host, { lostAnswers: isBroken ? 1 : 0 }),
  ),
  ...lasting('board-fails', 1, esxiHosts, ({ esxi }, host, isBroken) =>
    esxi.set(host, { boardAnswers: !isBroken }),
  ),
};
