import { toErrorInfo } from '../../../src/contract/errors.ts';
import type { Judge } from '../judge/judge.ts';
import { isEsxi } from '../judge/scene.ts';
import type { VmWatch } from '../judge/vmWatch.ts';
import { whyDown } from '../judge/whyDown.ts';
import {
  type Action,
  type Actions,
  inSight,
  isAtRest,
  isOnSharedStorage,
  mustBeDone,
  perVm,
} from './action.ts';

async function power(
  { admin }: Judge,
  { uuid }: VmWatch,
  host: string,
  action: 'start' | 'shut-down' | 'force-off',
): Promise<void> {
  const order = { uuids: [uuid], action };
  mustBeDone(
    await (isEsxi(host)
      ? admin.call(admin.keeper, 'vmware.act', { ...order, host })
      : admin.call(host, 'vm.power', order)),
  );
}

export async function turnOff(
  judge: Judge,
  vm: VmWatch,
  host: string,
  how: 'shut-down' | 'force-off',
): Promise<void> {
  const hasRun = vm.runsOn.includes(host);
  vm.isWanted = false;
  await power(judge, vm, host, how);
  if (vm.runsOn.length > 0) return;
  vm.isWanted = false;
  vm.history.wasTurnedOff ||= hasRun;
}

/** On ESXi that needs Tools, which take a while to start. */
const obeysSoon = ({ scene }: Judge, name = ''): boolean =>
  !scene.traits.has('slow-guest') &&
  scene.site.esxi.registrations(name).every(({ run }) => run?.toolsRun !== false);

const stop = (action: 'shut-down' | 'force-off', weight: number): Action => ({
  weight,
  calls: ['vm.power', 'vmware.act'],
  choices: perVm((vm, judge) => [inSight(judge, vm.runsOn)]),
  isSafe: (judge, [name]) =>
    isAtRest(judge, judge.vm(name)) && (action === 'force-off' || obeysSoon(judge, name)),
  effect:
    (judge, [name]) =>
    () =>
      judge.vm(name).runsOn.length === 0,
  keepsOff: () => true,
  run: (judge, [name, host = '']) => turnOff(judge, judge.vm(name), host, action),
});

const isMissed = ({ isWanted, runsOn }: VmWatch): boolean => isWanted && runsOn.length === 0;

/** It has crashed too often on a Linux host that is up, so only an admin's word is missing. */
function waitsForAdmin(judge: Judge, name: string | undefined): boolean {
  const vm = judge.vm(name);
  return (
    isAtRest(judge, vm) &&
    judge.scene.online.includes(vm.home) &&
    vm.history.hasCrashed &&
    whyDown(judge.scene, vm) === 'failed-too-often'
  );
}

const decide = (what: 'try-again' | 'leave-off', weight: number): Action => ({
  weight,
  calls: ['vm.decide', 'vmware.decide'],
  choices: perVm((vm) => isMissed(vm) && []),
  isSafe: (judge, [name]) => waitsForAdmin(judge, name),
  run: async (judge, [name]) => {
    const { admin } = judge;
    const vm = judge.vm(name);
    const call = isEsxi(vm.last.host) ? 'vmware.decide' : 'vm.decide';
    const isUndisturbed =
      judge.scene.isCalmDespite([vm.home]) && judge.orders.size === 0 && isAtRest(judge, vm);
    await admin.call(admin.keeper, call, { uuids: [vm.uuid], what });
    if (what === 'leave-off') vm.isWanted = false;
    if (!isUndisturbed || judge.orders.size > 1) return;
    if (what === 'leave-off') vm.history.isLeftOff = true;
    else vm.history.forgive();
  },
});

const linuxHostsOf = (vm: VmWatch, { scene }: Judge): string[] =>
  vm.runsOn.filter((host) => scene.online.includes(host));

const canMigrate = (judge: Judge, vm: VmWatch, to: string): boolean =>
  isAtRest(judge, vm) && (isOnSharedStorage(vm) || vm.replicaHosts.includes(to));

export const vmOrders: Actions = {
  // Any copy that the console lists, also an outdated one.
  start: {
    weight: 10,
    calls: ['vm.power', 'vmware.act'],
    choices: perVm((vm, judge) => [inSight(judge, vm.definedOn).filter((host) => !vm.runsOn.includes(host))]),
    isSafe: (judge, [name, host]) => {
      const vm = judge.vm(name);
      const hosts = vm.goodCopies.flatMap(({ definedOn }) => definedOn);
      return isAtRest(judge, vm) && vm.runsOn.length === 0 && hosts.join() === host;
    },
    effect:
      (judge, [name]) =>
      () =>
        judge.vm(name).runsOn.length === 1,
    run: async (judge, [name, host = '']) => {
      const vm = judge.vm(name);
      const { isWanted } = vm;
      vm.history.orderedOn = host;
      try {
        await power(judge, vm, host, 'start');
      } catch (error) {
        // The admin sees that the start has failed, even if the VM ran for a moment.
        if (!isWanted && vm.runsOn.length === 0) vm.isWanted = false;
        throw error;
      } finally {
        judge.noticeStarts();
        vm.history.orderedOn = undefined;
      }
    },
  },
  'shut-down': stop('shut-down', 4),
  'force-off': stop('force-off', 1),
  'try-again': decide('try-again', 2),
  'leave-off': decide('leave-off', 1),
  'start-on': {
    weight: 2,
    calls: ['vm.startOn'],
    choices: perVm((vm, { scene }) => vm.runsOn.length === 0 && !isEsxi(vm.last.host) && [scene.online]),
    isSafe: (judge, [name]) =>
      waitsForAdmin(judge, name) &&
      judge.vm(name).currentCopies.every(({ disk }) => disk.startsWith('/shared')),
    effect:
      (judge, [name, to]) =>
      () =>
        judge.vm(name).runsOn.join() === to,
    run: async (judge, [name, to = '']) => {
      const { admin, scene } = judge;
      const { uuid } = judge.vm(name);
      const { online } = scene;
      const offers = await Promise.allSettled(
        online.map((at) => admin.call(at, 'vm.startTargets', { uuid })),
      );
      const owner = online[offers.findIndex(({ status }) => status === 'fulfilled')];
      await admin.call(owner ?? to, 'vm.startOn', { uuid, to });
    },
  },
  migrate: {
    weight: ({ scene }) => (scene.traits.has('replica') ? 20 : 4),
    calls: ['vm.migrate'],
    choices: perVm((vm, judge) => [
      linuxHostsOf(vm, judge),
      judge.scene.online.filter((host) => !vm.runsOn.includes(host)),
    ]),
    isSafe: (judge, [name, , to = '']) => canMigrate(judge, judge.vm(name), to),
    effect:
      (judge, [name, , to]) =>
      () =>
        judge.vm(name).runsOn.join() === to,
    run: (judge, [name, from, to = '']) =>
      judge.admin.call(from, 'vm.migrate', { uuid: judge.vm(name).uuid, to }).catch((error: unknown) => {
        if (toErrorInfo(error).kind === 'unreachable') judge.vm(name).history.sentTo = to;
        throw error;
      }),
  },
  failback: {
    weight: 1,
    calls: ['failback.start'],
    choices: perVm((vm, judge) => {
      const home = judge.scene.site.starts.find(({ uuid }) => uuid === vm.uuid)?.host;
      const isAway = linuxHostsOf(vm, judge).some((host) => host !== home);
      return isAway && [judge.scene.online.filter((host) => host === home)];
    }),
    isSafe: (judge, [name, home = '']) => canMigrate(judge, judge.vm(name), home),
    effect:
      (judge, [name, home]) =>
      () =>
        judge.vm(name).runsOn.join() === home,
    run: (judge, [name = '', home]) => {
      judge.scene.disturb(name);
      return judge.admin.call(home, 'failback.start', { uuids: [judge.vm(name).uuid] });
    },
  },
};
