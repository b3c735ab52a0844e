import { theWitness } from '../../../src/contract/cluster/pause.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import type { Boot } from '../../../src/embedded/world/boot.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import type { Scene } from '../judge/scene.ts';
import { type Actions, cross, isAtRest, isDeploying } from './action.ts';
import { noticeShutdown } from './shutdowns.ts';

/* A pause of high availability, and the ways to switch the whole site off and on. */

/** How long the guests take to shut down. */
const guestTimes = ['2s', '40s', '100s'];
/** The order has reached all hosts by then, and they have stopped Pacemaker. */
const disarmedMs = 5000;

const offMembers = (scene: Scene): string[] => scene.members.filter((host) => scene.isOff(host));
const bootsOf = ({ site }: Scene, hosts: readonly string[]): Boot[] =>
  hosts.flatMap((host) => site.cluster.host(host).boot ?? []);

/** A host that was left out of the pause, as one that was fenced before, need not be reached for its end. */
function canPausedHostsMeet({ scene, routine }: Judge): boolean {
  const paused = scene.online.filter((host) => routine.mayBePaused.has(host));
  return paused.every((host) => scene.site.cluster.network.connected(host, paused[0] ?? host));
}

/** Nothing is under way that could start or stop a VM. */
const isStill = (judge: Judge): boolean =>
  judge.orders.size === 0 &&
  judge.scene.isCalmDespite(['pause']) &&
  judge.vms.every((vm) => isAtRest(judge, vm));

/** Notes which hosts still show a pause. One that is off may do so at its next boot. */
async function lookForPause(judge: Judge): Promise<void> {
  const { admin, scene, routine } = judge;
  // A host that was removed during the pause is never asked again.
  for (const host of routine.mayBePaused) if (!scene.members.includes(host)) routine.mayBePaused.delete(host);
  for (const host of scene.online) {
    const { cluster } = (await admin.call(host, 'status', {}).catch(() => undefined))?.sections ?? {};
    if (inFlight(judge) > 1) return;
    if (cluster !== undefined && cluster.pause?.reason !== 'admin') routine.mayBePaused.delete(host);
  }
  if (routine.mayBePaused.size === 0 && inFlight(judge) <= 1) scene.troubles.delete('pause');
}

const inFlight = ({ orders }: Judge): number =>
  [...orders].filter(({ action }) => action === 'pause' || action === 'resume').length;

/** Once everything is repaired, the admin resumes until that works. */
async function resumeAtLast(judge: Judge): Promise<void> {
  const { admin, scene, routine } = judge;
  for (;;) {
    await admin.nextLook();
    if (scene.online.length < scene.members.length || inFlight(judge) > 1) continue;
    await resume(judge, scene.online[0] ?? '', []).catch((error: Error) => scene.note(error.message));
    if (routine.mayBePaused.size === 0) return;
  }
}

async function pause(judge: Judge, host: string): Promise<void> {
  const { admin, scene, routine, vms } = judge;
  const [isCalm, isAlone] = [isStill(judge), inFlight(judge) === 0];
  const orders = ++routine.orders;
  const end = (): void =>
    void judge.follow({ action: 'resume', isSafe: false }, 'resume', resumeAtLast(judge));
  if (!scene.has('pause')) scene.troubles.set('pause', { since: scene.now, end });
  try {
    for (const each of scene.members) routine.mayBePaused.add(each);
    await admin.call(host, 'ha.pause', { minutes: 60, without: offMembers(scene) });
  } finally {
    await lookForPause(judge);
  }
  // Hosts that take no part could get quorum when they boot.
  const paused = scene.online.filter((each) => routine.mayBePaused.has(each));
  const isSurvivorLeftOut = ![undefined, ...paused].includes(judge.votes.survivor);
  if (2 * paused.length < scene.members.length || isSurvivorLeftOut) return;
  if (routine.orders !== orders || !isAlone) return;
  const isDisturbed = ![...judge.orders].some(({ isSafe }) => isSafe) && !routine.isUndisturbed;
  routine.begin('in a pause', isCalm && !isDisturbed);
  routine.shelter();
  for (const vm of vms) if (judge.orders.size > 1 || !isAtRest(judge, vm)) routine.touched.add(vm.name);
}

async function resume(judge: Judge, host: string, without: string[]): Promise<void> {
  const { admin, scene, routine } = judge;
  const orders = ++routine.orders;
  const wasSheltered = routine.isSheltered;
  if (canPausedHostsMeet(judge)) routine.endShelter();
  else routine.endShelterWithNextStep();
  try {
    await admin.call(host, 'ha.resume', { without });
  } catch (error) {
    // A host that was off when the pause began has never taken part.
    const areAllPaused = !bootsOf(scene, scene.online).some((boot) =>
      scene.site.cluster.engine.hasPacemaker(boot),
    );
    if (
      wasSheltered &&
      areAllPaused &&
      routine.orders === orders &&
      toErrorInfo(error).message.includes('stays paused')
    ) {
      // It is still the same pause, so what the admin has ordered in it remains the admin's doing.
      const touched = [...routine.touched];
      routine.begin('in a pause', routine.isUndisturbed);
      routine.shelter();
      for (const vm of touched) routine.touched.add(vm);
    }
    throw error;
  } finally {
    await lookForPause(judge);
  }
  scene.disturbCleanly('the engine');
}

async function stopSite(
  judge: Judge,
  [host = '', within = '', guest = '']: readonly string[],
): Promise<void> {
  const { admin, scene, routine, stop } = judge;
  const { cluster, clock } = scene.site;
  const withinS = Number.parseInt(within, 10);
  const [from] = bootsOf(scene, [host]);
  const isTold = (boot: Boot): boolean =>
    from?.life.over === false && (boot === from || cluster.reaches(from, boot.host));
  const boots = bootsOf(scene, scene.online).filter(isTold);
  const isCalm = isStill(judge);
  const isWhole = boots.length === scene.members.length;
  const orders = ++routine.orders;
  if (isCalm) routine.begin('in a site stop', true);
  scene.disturbCleanly(host);
  const forcedS = withinS - Math.min(60, withinS / 5);
  stop.begin(boots, { forcedS, offS: withinS, guestS: Number.parseInt(guest, 10) });
  if (isCalm)
    stop.expectOff(
      [...scene.protectedHosts].filter((each) => scene.isUp(each)),
      withinS,
    );
  // The order takes a moment to arrive, in which its host or the network may fail.
  clock.after(100, () => {
    for (const boot of boots)
      if (isTold(boot)) noticeShutdown(judge, boot.host);
      else stop.release(boot);
  });
  clock.after(disarmedMs, () => {
    if (!isCalm || !routine.isUndisturbed || routine.orders !== orders) return;
    routine.shelter();
    // Such a stop ends an admin's pause.
    if (isWhole) routine.mayBePaused.clear();
    if (isWhole) scene.troubles.delete('pause');
  });
  const { untold } = await admin.call(host, 'site.stop', { withinS }).catch((error: unknown) => {
    // The host may be off before it has given up on the others.
    if (toErrorInfo(error).kind === 'unreachable' && !isWhole) return { untold: [] };
    throw error;
  });
  const missed = untold.filter((each) => boots.some((boot) => boot.host === each));
  if (missed.length > 0) throw refusal(`The order has not reached ${missed.join(', ')}.`);
}

export const routineOrders: Actions = {
  pause: {
    weight: 3,
    calls: ['ha.pause'],
    choices: (judge) =>
      judge.scene.members.length < 2 || isDeploying(judge) ? [] : cross(judge.scene.online),
    despite: () => ['pause'],
    isSafe: (judge) => judge.vms.every((vm) => isAtRest(judge, vm)),
    effect: ({ scene, vms }) => {
      const places = (): string => vms.map(({ runsOn }) => runsOn).join(';');
      const before = places();
      return () => places() === before && bootsOf(scene, scene.online).every(({ engineUp }) => !engineUp);
    },
    run: (judge, [host = '']) => pause(judge, host),
  },
  // `without`: the admin names the hosts that are off, and a witness that is lost.
  resume: {
    weight: ({ scene }) => (scene.has('pause') ? 40 : 0),
    calls: ['ha.resume'],
    choices: ({ scene }) => (scene.has('pause') ? cross(scene.online, ['all', 'without']) : []),
    despite: () => ['pause'],
    isSafe: ({ scene }, [, how]) => how === 'without' || scene.online.length === scene.members.length,
    effect:
      ({ scene, routine }) =>
      () =>
        scene.online.every((host) => !routine.mayBePaused.has(host)) &&
        bootsOf(scene, scene.online).every((boot) => scene.site.cluster.engine.hasPacemaker(boot)),
    run: (judge, [host = '', how]) => {
      const { scene } = judge;
      const absent = [...offMembers(scene), ...(scene.has('lose-witness w') ? [theWitness] : [])];
      return resume(judge, host, how === 'all' ? [] : absent);
    },
  },
  // Is given a host, the time of the stop, and the time of the guests.
  'site-stop': {
    weight: 2,
    calls: ['site.stop'],
    choices: (judge) => (isDeploying(judge) ? [] : cross(judge.scene.online, ['60s', '300s'], guestTimes)),
    despite: () => ['pause'],
    isSafe: () => true,
    run: stopSite,
  },
  // A plain poweroff of all Linux hosts at once, as by a UPS that knows nothing of Minime.
  'shut-down-all': {
    weight: 1,
    choices: (judge) => (judge.scene.online.length < 2 || isDeploying(judge) ? [] : cross(guestTimes)),
    run: (judge, [guest = '']) => {
      const { scene, routine, stop } = judge;
      const { online } = scene;
      routine.orders++;
      if (isStill(judge)) routine.begin('in a poweroff of all hosts', true);
      // These are the times that a single shutdown has.
      stop.begin(bootsOf(scene, online), { forcedS: 300, offS: 25 * 60, guestS: Number.parseInt(guest, 10) });
      for (const host of online) noticeShutdown(judge, host);
      for (const host of online) void scene.site.cluster.shutDown(host);
    },
  },
  'power-returns': {
    weight: ({ stop }) => (stop.offWithSite.size > 1 ? 60 : 0),
    choices: ({ scene }) => (scene.machines.some((host) => scene.isOff(host)) ? [[]] : []),
    run: ({ scene }) => {
      for (const host of scene.machines) if (scene.isOff(host)) scene.powerOn(host);
    },
  },
};
