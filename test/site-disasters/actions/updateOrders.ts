import { isOpenRun, turnOf, type UpdateRun, vmsToStop } from '../../../src/contract/cluster/update.ts';
import { type PackageFault, packageFaults } from '../../../src/contract/console-api/embedded.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { offerUpdates, setPackageFault } from '../../../src/embedded/breakage.ts';
import { offersBrokenQemu, updatesOf } from '../../../src/embedded/world/hostPackages.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import { type Actions, cross, isAtRest } from './action.ts';

/* An update of all hosts, with the faults of package managers. */

/** Only these are drawn while an update is open. */
export const duringUpdate = [
  ...['kill', 'boot', 'reset', 'kill-agent', 'vm-crashes', 'clock-back', 'mend', 'sync'],
  ...['back-up', 'restore', 'update-too', 'cancel-update'],
];

const isPackageFault = (word: string): word is PackageFault => packageFaults.some((each) => each === word);

/** Resolves with the run once it has stopped or ended, and no host is on its way back into service. */
async function watch({ admin, scene, update }: Judge): Promise<UpdateRun> {
  for (;;) {
    const host = scene.online.find((each) => scene.hasQuorum(each) && each !== scene.outForUpdate);
    const run = await admin.updateOn(host ?? admin.keeper);
    if (run !== undefined) update.see(run);
    const isReturning = run?.state === 'closed' && turnOf(run)?.isOut === true;
    if (run !== undefined && run.state !== 'running' && !isReturning) return run;
    await admin.nextLook();
  }
}

/** Follows the run. If it stops, that is a trouble, which the admin mends by `repair` and by going on. */
async function follow(judge: Judge, repair: () => void): Promise<void> {
  const { admin, scene, update } = judge;
  const run = await watch(judge);
  scene.disturbCleanly('the update');
  if (!isOpenRun(run)) {
    repair();
    update.isOpen = false;
    update.keptOff.clear();
    return;
  }
  // A restore may have put a VM on a local disk. The remedy is then a new update, whose preview names that VM.
  const isStuck = /may not be shut down|does not get .* back/.test(run.failure?.message ?? '');
  const call = isStuck ? 'update.cancel' : 'update.continue';
  const goOn = async (): Promise<void> => {
    const ask = () => admin.call(admin.keeper, call, { id: run.id }).catch(() => undefined);
    while ((await ask()) === undefined) await admin.nextLook();
    await follow(judge, repair);
  };
  const end = (): void => {
    repair();
    void judge.follow({ action: 'continue-update', isSafe: false }, 'continue-update', goOn());
  };
  scene.troubles.set('update', { since: scene.now, end });
  throw refusal(`The update has stopped. ${run.failure?.message} ${run.failure?.cause}`);
}

async function updateAll(judge: Judge, [on = '', fault = '', at = '']: readonly string[]): Promise<void> {
  const { admin, scene, update, routine } = judge;
  const { cluster } = scene.site;
  routine.end();
  offerUpdates(cluster, fault === 'broken-qemu' || fault === 'without-kernel' ? fault : 'with-kernel');
  const repair = (): void => {
    if (isPackageFault(fault)) setPackageFault(cluster, at, fault, false);
    if (offersBrokenQemu(cluster.host(at).packages)) offerUpdates(cluster, 'mended-qemu');
  };
  Object.assign(update, { isOpen: true, shown: undefined }).named.clear();
  try {
    const toStop = vmsToStop(await admin.call(on, 'update.preview', {}));
    for (const { name } of toStop) update.named.add(name);
    const before = await admin.updateOn(on);
    await admin.call(on, 'update.begin', { mayStop: toStop.map(({ uuid }) => uuid) }).catch(async (error) => {
      // The host may have died after it has written the order.
      if (toErrorInfo(error).kind !== 'unreachable') throw error;
      while (admin.keeper === undefined) await admin.nextLook();
      if ((await admin.updateOn(admin.keeper))?.id === before?.id) throw error;
    });
  } catch (error) {
    repair();
    update.isOpen = false;
    throw error;
  }
  // A fault that the preview sees only keeps the run from beginning.
  if (isPackageFault(fault)) setPackageFault(cluster, at, fault, true);
  await follow(judge, repair);
}

const isRunning = ({ update }: Judge): boolean => update.isOpen && update.shown?.state === 'running';

export const updateOrders: Actions = {
  // Is given the host that takes the order, what goes wrong, and where.
  update: {
    weight: 2,
    calls: ['update.preview', 'update.begin', 'update.continue'],
    choices: (judge) => {
      const { scene, orders, vms, update } = judge;
      const isWhole = scene.isCalm && scene.damage === 0 && vms.every((vm) => isAtRest(judge, vm));
      const kinds = ['with-kernel', 'without-kernel', 'broken-qemu', ...packageFaults];
      return isWhole && orders.size === 0 && !update.isOpen ? cross(scene.online, kinds, scene.online) : [];
    },
    isSafe: (_judge, [, fault = '']) => fault.endsWith('-kernel'),
    effect: ({ scene, vms }) => {
      const places = (): string => vms.map(({ runsOn }) => runsOn).join(';');
      const before = places();
      const isUpdated = (host: string): boolean => {
        const { packages, boot } = scene.site.cluster.host(host);
        return (
          updatesOf({ ...packages, listed: packages.onMirror }).length === 0 &&
          packages.rebootDueIn !== boot?.id
        );
      };
      return () => places() === before && scene.members.every(isUpdated);
    },
    run: updateAll,
  },
  // A second admin would let every VM be shut down, and must be refused.
  'update-too': {
    weight: (judge) => (isRunning(judge) ? 4 : 0),
    choices: (judge) => (isRunning(judge) ? cross(judge.scene.online) : []),
    run: async ({ admin, verdict, vms }, [on]) => {
      if ((await admin.updateOn(on))?.state !== 'running') throw refusal('The update has ended meanwhile.');
      await admin.call(on, 'update.begin', { mayStop: vms.map(({ uuid }) => uuid) });
      verdict.fail('bad-update', 'two at once', 'A second update has begun.');
    },
  },
  'cancel-update': {
    weight: (judge) => (isRunning(judge) ? 4 : 0),
    calls: ['update.cancel'],
    choices: (judge) => (isRunning(judge) ? cross(judge.scene.online) : []),
    run: async ({ admin }, [on]) => {
      const run = await admin.updateOn(on);
      if (run?.state !== 'running') throw refusal('The update has ended meanwhile.');
      await admin.call(on, 'update.cancel', { id: run.id });
    },
  },
};
