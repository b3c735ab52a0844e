import { problemsOf } from '../../../src/host/api/status.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import { stateOf } from '../judge/lineage.ts';
import { isEsxi } from '../judge/scene.ts';
import { type VmWatch } from '../judge/vmWatch.ts';
import { whyDown } from '../judge/whyDown.ts';
import { type Actions, hasLeft, inSight, isAtRest, perVm, readWarnings } from './action.ts';
import { turnOff } from './vmOrders.ts';

const withOldCopy = (vm: VmWatch, judge: Judge): string[] =>
  inSight(
    judge,
    vm.copies.flatMap((copy) => (vm.isCurrent(copy) ? [] : copy.definedOn)),
  );

/** The copy on this host as a problem names it, and the host that takes the orders of that problem's buttons. */
async function offered({ admin, scene }: Judge, vm: VmWatch, host: string) {
  // It shows only after the agent's next look at its copies.
  for (const end = scene.now + 70_000; ; await admin.nextLook()) {
    const at = isEsxi(host) ? admin.keeper : host;
    const copy = problemsOf(await admin.call(at, 'status', {}))
      .map((problem) => problem.copy)
      .find((each) => each?.uuid === vm.uuid && each.host === host);
    if (copy !== undefined) return { at, copy };
    if (scene.now > end) throw refusal('No problem offers that.');
  }
}

async function decide(judge: Judge, vm: VmWatch, host: string, what: 'choose' | 'discard'): Promise<void> {
  const { admin } = judge;
  const { at, copy } = await offered(judge, vm, host);
  const { generation, notes } = await admin.call(at, 'copies.preview', { copy, what });
  readWarnings(judge, vm, notes);
  const confirm = () => admin.call(at, 'copies.decide', { copy, what, generation });
  const chosen = vm.copies.find(
    ({ definedOn, disk }) => definedOn.includes(host) && (!isEsxi(host) || copy.id.endsWith(disk)),
  );
  if (chosen === undefined || !notes.some((note) => note.includes(' loses '))) {
    await confirm();
    return;
  }
  const consent = { state: stateOf(chosen), isFor: (disk: string) => disk === chosen.disk };
  await vm.agreeing(consent, confirm);
  vm.carriedOut(consent);
  vm.isWanted = vm.runsOn.length > 0;
}

export const copyOrders: Actions = {
  'choose-copy': {
    weight: 25,
    calls: ['copies.decide'],
    choices: perVm((vm, judge) => [withOldCopy(vm, judge), ['at-once', 'after-force-off']]),
    isSafe: (judge, [name, , when]) => {
      const vm = judge.vm(name);
      // Minime starts a wanted VM as soon as it can, and then rightly refuses the choice.
      if (vm.isWanted && vm.runsOn.length === 0 && whyDown(judge.scene, vm) === undefined) return false;
      return isAtRest(judge, vm) && !hasLeft(judge, vm) && (when !== 'at-once' || vm.runsOn.length === 0);
    },
    run: async (judge, [name, host = '', when]) => {
      const vm = judge.vm(name);
      // Only an ESXi host can run the VM beside an old copy of it.
      for (const other of when === 'at-once' ? [] : inSight(judge, vm.runsOn))
        if (other !== host || isEsxi(host)) await turnOff(judge, vm, other, 'force-off');
      await decide(judge, vm, host, 'choose');
    },
  },
  'stop-copy': {
    weight: 25,
    calls: ['copies.stop'],
    isSafe: (judge, [name, host = '']) => judge.vm(name).strays.hosts.includes(host),
    effect:
      (judge, [name, host = '']) =>
      () =>
        !judge.vm(name).strays.hosts.includes(host),
    choices: perVm(
      (vm, judge) => vm.strays.hosts.length > 0 && [inSight(judge, [...vm.strays.hosts, ...vm.runsOn])],
    ),
    run: async (judge, [name, host = '']) => {
      const { at, copy } = await offered(judge, judge.vm(name), host);
      if (judge.vm(name).runsOn.includes(host)) judge.vm(name).isWanted = false;
      await judge.admin.call(at, 'copies.stop', { copy, action: 'force-off' });
      // Another order may have made that copy the VM meanwhile.
      const vm = judge.vm(name);
      if (vm.runsOn.length === 0 && vm.home === host) vm.isWanted = false;
    },
  },
  'discard-copy': {
    weight: 8,
    calls: ['copies.decide'],
    choices: perVm((vm, judge) => [withOldCopy(vm, judge)]),
    isSafe: (judge, [name]) => isAtRest(judge, judge.vm(name)),
    effect: (judge, [name, host = '']) => {
      const count = (): number =>
        judge.vm(name).copies.filter(({ definedOn }) => definedOn.includes(host)).length;
      const before = count();
      return () => count() < before;
    },
    run: (judge, [name, host = '']) => decide(judge, judge.vm(name), host, 'discard'),
  },
};
