import { mkdirSync } from 'node:fs';
import type { BackupRequest } from '../../../src/contract/backups/backupRequest.ts';
import type { RestoreStart, RestoreTarget } from '../../../src/contract/backups/restoreTarget.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { repository, vmFolder } from '../../../src/embedded/testing/vmwareSite.ts';
import { localFolder } from '../../../src/embedded/world/sharedStorage.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import { stateOf } from '../judge/lineage.ts';
import { isEsxi } from '../judge/scene.ts';
import { type Consent, type VmWatch } from '../judge/vmWatch.ts';
import { type Actions, cross, hasLeft, inSight, isAtRest, perVm, readWarnings } from './action.ts';

const starts: RestoreStart[] = ['at-once', 'when-complete', 'no'];
export const folderOf = (place: string | undefined): string => (place === 'local' ? localFolder : vmFolder);
const ages = ({ points }: VmWatch): string[] => ['newest', 'oldest'].slice(0, points.length);
const about = ({ uuid, name }: VmWatch) => ({ vm: { uuid, name }, repository: 'Main' });

function pointOf({ points }: VmWatch, age: string | undefined): VmWatch['points'][number] {
  const point = points.at(age === 'oldest' ? 0 : -1);
  if (point === undefined) throw refusal('There is no restore point.');
  return point;
}

/** Ends like the task. `mayVanish`: true if the admin needs no further word about one that is no longer listed. */
async function task(
  { admin, scene }: Judge,
  host: string | undefined,
  request: BackupRequest,
  mayVanish = (): boolean => true,
): Promise<void> {
  const { id } = await admin.call(host, 'backup.ask', { request });
  while (host !== undefined && scene.members.includes(host)) {
    await admin.nextLook();
    const tasks = await admin.tasksOn(host);
    const found = tasks?.find((each) => each.id === id);
    if (found?.state === 'done') return;
    if (found?.state === 'failed' || found?.state === 'cancelled')
      throw new MinimeError(found.error ?? { kind: 'cancelled', message: 'It was cancelled.' });
    if (found === undefined && mayVanish()) break;
  }
  throw new MinimeError({ kind: 'unreachable', message: 'Its task is gone.' });
}

/** No backup has stored its point so soon. One that has may end as done, although it was cancelled. */
const justBegunMs = 1000;

async function mustNotComplete({ admin, verdict }: Judge, host: string, id: string): Promise<void> {
  for (;;) {
    await admin.nextLook();
    const found = (await admin.tasksOn(host))?.find((each) => each.id === id);
    if (found?.state === 'done')
      verdict.fail(
        'done-without-effect',
        'cancel-tasks',
        `A cancelled backup on ${host} went on to its end.`,
      );
    if (found === undefined || found.endedAt !== undefined) return;
  }
}

/** A restore with the VM's own UUID. The dialog shows the age of the point, so the admin agrees to that loss. */
async function replace(
  judge: Judge,
  vm: VmWatch,
  host: string | undefined,
  { age, to, isLost }: { age: string | undefined; to: RestoreTarget; isLost: boolean },
): Promise<void> {
  const { admin, scene } = judge;
  const point = pointOf(vm, age);
  const what = { point: point.name, to };
  const preview = await admin
    .call(host, 'backup.previewRestore', { ...what, folder: repository, vm: vm.uuid })
    .catch((error: MinimeError) => {
      // The retention may delete a point until its restore is ordered, but that must not be called damage.
      if (error.kind === 'not-found' && !vm.points.some(({ name }) => name === point.name))
        judge.disturbOrders();
      throw error;
    });
  readWarnings(judge, vm, preview.notes);
  const before = vm.copies.map(({ disk }) => disk);
  const consent: Consent = {
    state: stateOf(point),
    isFor: (disk) => !before.includes(disk),
    endsWithStart: isLost,
  };
  vm.consents.add(consent);
  const { now } = scene;
  const wasDown = vm.runsOn.length === 0;
  // A VM that Go back is shutting down is off by the time of the switch, as if its admin had shut it down.
  const ranThere = vm.runsOn.some((each) => each === host) && !judge.isCarryingOut('go-back');
  const isKnown = (): boolean =>
    consent.isUsed === true || admin.messageAbout(vm.name, now, /restore of|interrupted/i) !== undefined;
  try {
    await task(
      judge,
      host,
      { ...about(vm), ...what, kind: 'restore', generation: preview.generation },
      isKnown,
    );
  } catch (error) {
    if (!vm.copies.some(({ disk }) => consent.isFor(disk)) && (error as MinimeError).kind !== 'unreachable')
      vm.consents.delete(consent);
    // The VM is defined with its restored disks, so the admin has given up the data that its replica has.
    if (vm.copies.some(({ disk, definedOn }) => consent.isFor(disk) && definedOn.length > 0))
      vm.replica?.upset();
    consent.isInDoubt = true;
    consent.hasFailedWhileDown = wasDown;
    throw error;
  }
  vm.carriedOut(consent);
  // A VM that was running goes on running after a roll-back.
  const goesOn = ranThere && vm.isWanted;
  if (consent.isUsed !== true && vm.runsOn.length === 0)
    vm.isWanted = goesOn || ('start' in to && to.start !== 'no');
}

/** True if the console offers to bring the VM back. */
function looksLost({ definedOn }: VmWatch, judge: Judge): boolean {
  const isHidden = (host: string): boolean =>
    ['split', 'stop-engine-unseen', 'lose-storage'].some((fault) =>
      judge.scene.troubles.has(`${fault} ${host}`),
    );
  return inSight(judge, definedOn).every(isHidden);
}

const isUndisturbed = (judge: Judge, [name]: readonly string[]): boolean => isAtRest(judge, judge.vm(name));
const runsThere = (judge: Judge, given: readonly string[]): boolean =>
  isUndisturbed(judge, given) && judge.vm(given[0]).runsOn.join() === given[1];
/** No failover can bring it back meanwhile. */
const isLostForGood = (judge: Judge, given: readonly string[]): boolean =>
  isUndisturbed(judge, given) &&
  !hasLeft(judge, judge.vm(given[0])) &&
  judge.scene.traits.has('local') &&
  !judge.scene.traits.has('replica') &&
  !judge.vm(given[0]).mayGoToKvm;
const wasOnlyOnEsxi = ({ copies }: VmWatch): boolean => copies.every(({ platform }) => platform === 'esxi');
const cameFromEsxi = ({ copies }: VmWatch): boolean => copies.some(({ platform }) => platform === 'esxi');

/** A new VM that was started at once reads from its restore point until its disks are copied. */
const mayRunFromPoint = ({ scene }: Judge): boolean =>
  scene.site.events.some(({ at, text }) => /^copy-\d+ runs/.test(text) && scene.now - at < 60_000);

/** Going back to ESXi can stop a VM before its disks are copied. They stay in their folder, and still need their point. */
const hasHalfCopiedDisks = ({ scene }: Judge): boolean =>
  scene.site.cluster.guests.all().some(({ pulled = 1 }) => pulled < 1);

function getsNewPoint(vm: VmWatch): () => boolean {
  const before = vm.points.at(-1)?.name;
  return () => vm.points.at(-1)?.name !== before;
}

export const backupOrders: Actions = {
  'back-up': {
    weight: 5,
    calls: ['backup.ask'],
    choices: perVm((vm, judge) => [inSight(judge, vm.definedOn)]),
    isSafe: runsThere,
    effect: (judge, [name]) => getsNewPoint(judge.vm(name)),
    run: (judge, [name, host = '']) =>
      task(judge, isEsxi(host) ? judge.admin.keeper : host, { ...about(judge.vm(name)), kind: 'back-up' }),
  },
  'roll-back': {
    weight: 12,
    calls: ['backup.ask'],
    choices: perVm((vm, judge) => [
      inSight(judge, vm.definedOn).filter((host) => !isEsxi(host)),
      starts,
      ages(vm),
    ]),
    isSafe: runsThere,
    run: (judge, [name, host, start, age]) => {
      const to = { kind: 'in-place' as const, start: start as RestoreStart };
      return replace(judge, judge.vm(name), host, { age, to, isLost: false });
    },
  },
  restore: {
    weight: ({ orders }) => (orders.size === 0 ? 45 : 6),
    calls: ['backup.ask'],
    choices: perVm(
      (vm, judge) =>
        looksLost(vm, judge) && [
          judge.scene.online.filter((host) => !vm.definedOn.includes(host)),
          ['shared', 'local'],
          starts,
          ages(vm),
        ],
    ),
    isSafe: isLostForGood,
    keepsOff: ([, , , start]) => start === 'no',
    run: (judge, [name, host, place, start, age]) => {
      const to = { kind: 'in-place' as const, folder: folderOf(place), start: start as RestoreStart };
      // A host whose data disk is away still has the definition, so the console shows the dialog of a roll-back.
      const isLost = !judge.scene.site.cluster.host(host ?? '').domains.has(judge.vm(name).uuid);
      return replace(judge, judge.vm(name), host, { age, to, isLost });
    },
  },
  'restore-to-esxi': {
    weight: ({ orders }) => (orders.size === 0 ? 25 : 4),
    calls: ['backup.ask'],
    choices: perVm(
      (vm, judge) =>
        cameFromEsxi(vm) &&
        looksLost(vm, judge) && [inSight(judge, judge.scene.esxiHosts), ['shared', 'local'], ages(vm)],
    ),
    isSafe: (judge, given) => isLostForGood(judge, given) && wasOnlyOnEsxi(judge.vm(given[0])),
    run: (judge, [name, host = '', place, age]) => {
      const to = { kind: 'vmware' as const, host, datastore: place === 'local' ? `local-${host}` : 'shared' };
      return replace(judge, judge.vm(name), judge.admin.keeper, { age, to, isLost: true });
    },
  },
  // These leave the VM itself alone.
  'use-point': {
    weight: 2,
    calls: ['backup.ask'],
    choices: perVm((vm, { scene }) => [
      scene.online,
      ['new-vm', 'images', 'verify', 'test-boot', ...(wasOnlyOnEsxi(vm) ? ['new-on-esxi'] : [])],
      ages(vm),
    ]),
    isSafe: (judge, given) =>
      isUndisturbed(judge, given) && (given[2] !== 'new-on-esxi' || inSight(judge, ['e2']).length > 0),
    effect: ({ scene }, [, host = '', kind]) => {
      const name = `copy-${scene.now}`;
      return () =>
        kind !== 'new-vm' ||
        scene.site.events.some((event) => event.host === host && event.text === `${name} runs`);
    },
    run: (judge, [vm, host, kind, age]) => {
      const of = { ...about(judge.vm(vm)), point: pointOf(judge.vm(vm), age).name };
      if (kind === 'verify' || kind === 'test-boot') return task(judge, host, { ...of, kind });
      const restore = (at: string | undefined, to: RestoreTarget) =>
        task(judge, at, { ...of, kind: 'restore', to });
      const name = `copy-${judge.scene.now}`;
      if (kind === 'images') {
        const folder = `${vmFolder}/${name}`;
        mkdirSync(judge.scene.site.cluster.at(folder), { recursive: true });
        return restore(host, { kind, folder, format: 'raw' });
      }
      if (kind === 'new-vm') return restore(host, { kind, name, folder: vmFolder, start: 'at-once' });
      return restore(judge.admin.keeper, { kind: 'vmware', name, host: 'e2', datastore: 'shared' });
    },
  },
  'cancel-tasks': {
    weight: 2,
    calls: ['backup.cancel'],
    choices: ({ scene, orders }) => (orders.size === 0 ? [] : cross(scene.online)),
    run: async (judge, [host = '']) => {
      const { admin, scene } = judge;
      for (const { id, kind, askedAt, endedAt } of (await admin.tasksOn(host)) ?? []) {
        if (endedAt !== undefined) continue;
        await admin.call(host, 'backup.cancel', { id });
        if (kind === 'back-up' && scene.site.clock.now() - askedAt <= justBegunMs)
          void mustNotComplete(judge, host, id);
      }
    },
  },
  'delete-point': {
    weight: 1,
    calls: ['backup.delete'],
    // A VM on a host that is off or removed may have been started from the point, which then stays.
    isSafe: (judge, given) =>
      isUndisturbed(judge, given) &&
      !mayRunFromPoint(judge) &&
      !hasHalfCopiedDisks(judge) &&
      judge.scene.scrapped.size === 0 &&
      inSight(judge, judge.scene.machines).length === judge.scene.machines.length,
    effect: (judge, [name, age]) => {
      const vm = judge.vm(name);
      const deleted = pointOf(vm, age).name;
      return () => vm.points.every((point) => point.name !== deleted);
    },
    choices: perVm((vm) => [ages(vm)]),
    run: (judge, [name, age]) => {
      const vm = judge.vm(name);
      const point = pointOf(vm, age).name;
      vm.pointWatch.deleted.add(point);
      return judge.admin.call(judge.admin.keeper, 'backup.delete', {
        folder: repository,
        vm: vm.uuid,
        point,
      });
    },
  },
  'add-job': {
    weight: 0,
    calls: ['backup.set'],
    isSafe: () => true,
    effect: (judge) => getsNewPoint(judge.vm('web')),
    choices: () => [[]],
    run: ({ admin, scene }) => {
      const times = Array.from({ length: 8 }, (_, index) =>
        new Date(scene.site.clock.now() + (index + 1) * 180_000).toISOString().slice(11, 16),
      );
      const job = {
        name: 'Often',
        repository: 'Main',
        vms: { kind: 'all' as const, except: [] },
        schedule: { days: [1, 2, 3, 4, 5, 6, 7], times },
        retention: { last: 1, days: 0, weeks: 0, months: 0, years: 0 },
        prunesOthers: true,
        limit: 0,
        verify: 'no' as const,
      };
      const settings = { repositories: [{ name: 'Main', folder: repository }], jobs: [job] };
      return admin.call(admin.keeper, 'backup.set', { settings, revision: 1, editedBy: 'admin' });
    },
  },
};
