import { posix } from 'node:path';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { MoveCommand, MovePhase } from '../../../src/contract/host-api/kvmMove.ts';
import { below, removeFile } from '../../../src/embedded/esxi/files.ts';
import { guestOf } from '../../../src/embedded/esxi/registry.ts';
import { vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import type { Judge } from '../judge/judge.ts';
import { stateOf } from '../judge/lineage.ts';
import { isEsxi } from '../judge/scene.ts';
import { type VmWatch } from '../judge/vmWatch.ts';
import {
  type Action,
  type Actions,
  cross,
  inSight,
  isAtRest,
  mustBeDone,
  perVm,
  readWarnings,
} from './action.ts';
import { folderOf } from './backupOrders.ts';

const give = ({ admin }: Judge, order: MoveCommand): Promise<unknown> =>
  admin.call(admin.keeper, 'vmware.move', { order });

/** Ends when the move waits for the admin again, or has left the list. */
async function untilAtRest({ admin }: Judge, vm: VmWatch): Promise<void> {
  for (;;) {
    await admin.nextLook();
    const move = admin.moveOf(vm.name);
    if (move?.stuck !== undefined && vm.strays.hosts.length > 0) throw new MinimeError(move.stuck);
    if (move !== undefined && !['ready', 'moved', 'failed'].includes(move.phase)) continue;
    if (move?.error !== undefined) throw new MinimeError(move.error);
    return;
  }
}

const inPhase = (phases: MovePhase[], ...rest: string[][]): Action['choices'] =>
  perVm(({ name }, { admin }) => phases.some((phase) => phase === admin.moveOf(name)?.phase) && rest);

/** Both ends of its move are up, and no other host has the VM. */
function hasClearWay(judge: Judge, [name]: readonly string[]): boolean {
  const { scene, admin } = judge;
  const vm = judge.vm(name);
  const move = admin.moveOf(vm.name);
  return (
    isAtRest(judge, vm) &&
    scene.esxiHosts.filter((host) => scene.isUp(host)).length === 2 &&
    vm.definedOn.length === 1 &&
    vm.runsOn.length === 1 &&
    (move === undefined || (scene.online.includes(move.to) && [move.from, move.to].includes(vm.last.host)))
  );
}

const onEsxi = (vm: VmWatch, judge: Judge): string[] => inSight(judge, vm.definedOn).filter(isEsxi);

async function protect(judge: Judge, hosts: string[]): Promise<void> {
  const { admin, scene } = judge;
  const withBoards = scene.traits.has('boards') ? hosts : [];
  const boards = Object.fromEntries(withBoards.map((host) => [host, scene.site.esxi.boardOf(host)]));
  for (const host of scene.esxiHosts.filter((each) => !hosts.includes(each))) {
    // Minime can give the autostart back only to a host that it reaches.
    if (scene.protectedHosts.delete(host) && !scene.wasReachedAgain(host))
      for (const vm of judge.vms) vm.history.mayLackAutostart = true;
    judge.guestsEnd(
      host,
      judge.vms.filter(({ runsOn }) => runsOn.length === 0),
    );
  }
  await admin.call(admin.keeper, 'vmware.protect', { hosts, boards });
  // Each call has the whole list, so of two at once the later one counts.
  scene.protectedHosts.clear();
  for (const host of hosts) scene.protectedHosts.add(host);
}

export const vmwareOrders: Actions = {
  prepare: {
    weight: ({ admin }) => (admin.moves.length === 0 ? 10 : 1),
    calls: ['vmware.move'],
    choices: perVm((vm, judge) => onEsxi(vm, judge).length > 0 && [judge.scene.online, ['shared', 'local']]),
    isSafe: hasClearWay,
    run: async (judge, [name, to = '', place]) => {
      const vm = judge.vm(name);
      await give(judge, {
        kind: 'prepare',
        uuids: [vm.uuid],
        to,
        folder: folderOf(place),
        repository: 'Main',
      });
      await untilAtRest(judge, vm);
    },
  },
  switch: {
    weight: 30,
    calls: ['vmware.move'],
    choices: inPhase(['ready'], ['gently', 'force']),
    isSafe: (judge, given) =>
      hasClearWay(judge, given) &&
      isEsxi(judge.vm(given[0]).last.host) &&
      (given[1] === 'force' || !judge.scene.traits.has('no-tools')),
    effect:
      (judge, [name]) =>
      () =>
        judge.vm(name).runsOn.some((host) => !isEsxi(host)),
    run: async (judge, [name, how]) => {
      const vm = judge.vm(name);
      await give(judge, { kind: 'switch', uuids: [vm.uuid], force: how === 'force' });
      readWarnings(judge, vm, judge.admin.moveOf(vm.name)?.notes ?? []);
      await untilAtRest(judge, vm);
    },
  },
  cancel: {
    weight: 4,
    calls: ['vmware.move'],
    choices: inPhase(['copying', 'ready', 'switching', 'starting', 'stopping', 'returning']),
    isSafe: (judge, [name]) => isAtRest(judge, judge.vm(name)),
    run: async (judge, [name]) => {
      await give(judge, { kind: 'cancel', uuids: [judge.vm(name).uuid] });
      await untilAtRest(judge, judge.vm(name));
    },
  },
  'go-back': {
    weight: 15,
    calls: ['vmware.move'],
    choices: inPhase(['moved']),
    isSafe: (judge, given) =>
      hasClearWay(judge, given) &&
      judge.vm(given[0]).copies.filter(({ platform }) => platform === 'esxi').length === 1,
    effect:
      (judge, [name]) =>
      () =>
        judge.vm(name).runsOn.some(isEsxi),
    run: async (judge, [name]) => {
      const vm = judge.vm(name);
      const old = vm.copies.find(({ disk }) => disk === judge.admin.moveOf(vm.name)?.vmx);
      // The dialog says that all it has written on KVM is lost.
      const consent = { state: stateOf(old ?? { data: [] }), isFor: (disk: string) => disk === old?.disk };
      await vm.agreeing(consent, () => give(judge, { kind: 'go-back', uuids: [vm.uuid] }));
      await untilAtRest(judge, vm);
      // If the old files run already, no start shows that they are the VM again.
      if (vm.runsOn.length === 0 && vm.strays.hosts.some(isEsxi)) vm.carriedOut(consent);
    },
  },
  forget: {
    weight: 5,
    calls: ['vmware.move'],
    choices: inPhase(['moved', 'failed', 'returning']),
    isSafe: hasClearWay,
    run: (judge, [name]) => give(judge, { kind: 'forget', uuids: [judge.vm(name).uuid] }),
  },
  // In VMware's own client, as the guide advises after a move.
  'delete-old-files': {
    weight: 4,
    choices: perVm(
      (vm, { admin }) =>
        admin.moveOf(vm.name)?.phase === 'moved' &&
        vm.consents.size === 0 &&
        !vm.definedOn.some(isEsxi) &&
        [],
    ),
    run: ({ admin, scene }, [name = '']) => {
      const { esxi } = scene.site;
      const folder = posix.dirname(admin.moveOf(name)?.vmx ?? '');
      for (const store of esxi.datastores.values())
        for (const path of below(store, folder)) removeFile(esxi, store, path);
    },
  },
  'track-changes': {
    weight: 4,
    calls: ['vmware.act'],
    isSafe: (judge, given) =>
      hasClearWay(judge, given) &&
      // VMware refuses while it still removes the snapshot of a backup.
      judge.scene.site.esxi.registrations(given[0] ?? '').every((vm) => guestOf(vm).snapshots.length === 0) &&
      !judge.scene.traits.has('no-tools') &&
      !judge.scene.traits.has('slow-guest'),
    choices: perVm((vm, judge) => judge.scene.traits.has('untracked') && [onEsxi(vm, judge)]),
    run: async (judge, [name, host = '']) => {
      const order = { host, uuids: [judge.vm(name).uuid], action: 'track-changes' as const };
      mustBeDone(await judge.admin.call(judge.admin.keeper, 'vmware.act', order));
    },
  },
  protect: {
    weight: 3,
    calls: ['vmware.protect'],
    choices: ({ scene }) => (scene.protectedHosts.size < scene.esxiHosts.length ? [[]] : []),
    isSafe: () => true,
    run: (judge) => protect(judge, judge.scene.esxiHosts),
  },
  unprotect: {
    weight: 2,
    calls: ['vmware.protect'],
    choices: ({ scene }) => cross([...scene.protectedHosts]),
    isSafe: ({ scene }, [host = '']) => scene.isUp(host),
    run: (judge, [host]) =>
      protect(
        judge,
        [...judge.scene.protectedHosts].filter((each) => each !== host),
      ),
  },
  'to-kvm': {
    weight: 2,
    calls: ['vmware.toKvm'],
    isSafe: hasClearWay,
    choices: perVm((vm, { scene }) => isEsxi(vm.last.host) && [vm.mayGoToKvm ? ['never'] : scene.online]),
    run: async (judge, [name, to = '']) => {
      const vm = judge.vm(name);
      const target = to === 'never' ? null : { to, folder: vmFolder, repository: 'Main' };
      // An order that fails may or may not have taken effect, so it allows that failover, and does not demand it.
      vm.isKvmWithdrawn ||= !vm.mayGoToKvm;
      vm.mayGoToKvm = true;
      await judge.admin.call(judge.admin.keeper, 'vmware.toKvm', { uuids: [vm.uuid], target });
      // Minime cannot switch the autostart off on a host that is down already, so a start on KVM is not safe.
      const startsAtBoot = judge.scene.site.esxi
        .registrations(vm.name)
        .some(({ host, autostart }) => autostart && !judge.scene.isUp(host.name));
      vm.isKvmWithdrawn = target === null || startsAtBoot;
      // A failover that has begun may go on.
      if (target === null && vm.runsOn.length > 0 && vm.history.triedOn === undefined) vm.mayGoToKvm = false;
    },
  },
  'plan-stop': {
    weight: 2,
    calls: ['vmware.planStop'],
    choices: ({ scene }) => cross([...scene.protectedHosts]),
    isSafe: ({ scene }, [host = '']) => scene.isUp(host),
    run: ({ admin, scene }, [name = '']) => {
      const set = (stopped: boolean) => admin.call(admin.keeper, 'vmware.planStop', { name, stopped });
      scene.troubles.set(`plan-stop ${name}`, {
        since: scene.now,
        end: () => admin.insist(() => set(false)),
      });
      return set(true).then(() => scene.accept(`plan-stop ${name}`));
    },
  },
};
