import { type ErrorInfo, MinimeError } from '../../../src/contract/errors.ts';
import type { HostCallName } from '../../../src/contract/host-api/hostProtocol.ts';
import { refusal } from '../judge/admin.ts';
import type { Judge } from '../judge/judge.ts';
import { isEsxi } from '../judge/scene.ts';
import type { VmWatch } from '../judge/vmWatch.ts';

type Words = readonly string[];

/** A fault, or something that an admin does. */
export interface Action {
  /** How often it is drawn while it is possible. */
  weight: number | ((judge: Judge) => number);
  /** The calls that it makes to change something. */
  calls?: readonly HostCallName[];
  /** All that it can be given now. */
  choices: (judge: Judge) => Words[];
  /** True if it must succeed, provided that the site is calm and stays so. */
  isSafe?: (judge: Judge, given: Words) => boolean;
  /** The troubles, and the ESXi hosts that are off, which this order is meant for. They do not count against a calm site. */
  despite?: (judge: Judge, given: Words) => Words;
  /** Is called before a safe order. The function that it returns says whether the world shows the order's effect. */
  effect?: (judge: Judge, given: Words) => () => boolean;
  /** Is called before a safe order. True if that leaves its VM off, and no host may then start it. */
  keepsOff?: (given: Words) => boolean;
  /** An order returns a promise, which settles when the admin sees its end. */
  run: (judge: Judge, given: Words) => Promise<unknown> | void;
}

export type Actions = Record<string, Action>;

/** Every way to take one word from each list. */
export const cross = (...lists: Words[]): Words[] =>
  lists.reduce<Words[]>((all, list) => all.flatMap((words) => list.map((word) => [...words, word])), [[]]);

/** Choices that begin with the name of a VM. */
export const perVm =
  (rest: (vm: VmWatch, judge: Judge) => Words[] | false): Action['choices'] =>
  (judge) =>
    judge.vms.flatMap((vm) => {
      const lists = rest(vm, judge);
      return lists === false ? [] : cross([vm.name], ...lists);
    });

/** Of these hosts, those whose VMs the console can reach. */
export const inSight = ({ scene }: Judge, hosts: Words): string[] =>
  hosts.filter(
    (host) =>
      scene.online.includes(host) ||
      (scene.esxiHosts.includes(host) && scene.isUp(host) && !scene.troubles.has(`unplug ${host}`)),
  );

/** True if no move or restore of the VM is half done. */
export function isAtRest({ admin }: Judge, vm: VmWatch): boolean {
  const phase = admin.moveOf(vm.name)?.phase ?? 'moved';
  return (
    ['ready', 'moved', 'failed'].includes(phase) &&
    vm.strays.hosts.length === 0 &&
    !vm.hasRival &&
    vm.consents.size === 0 &&
    vm.copies.every(({ fromPoint }) => fromPoint === undefined)
  );
}

export function mustBeDone({ results }: { results: { problem?: ErrorInfo | undefined }[] }): void {
  for (const { problem } of results) if (problem !== undefined) throw new MinimeError(problem);
}

/** A careful admin makes sure that a silent host is off if a preview asks for that. A careless one just goes on. */
export function readWarnings({ scene, verdict }: Judge, vm: VmWatch, notes: Words): void {
  const isCareless = scene.traits.has('careless');
  for (const host of scene.machines.filter((each) => !scene.isOff(each))) {
    if (!notes.some((note) => note.startsWith(`${host} `) && /make sure/i.test(note))) continue;
    if (!isCareless) {
      verdict.excused.add('admin-checked-first');
      throw refusal(`The admin does not go on, since ${host} is not off.`);
    }
    scene.mistakenForOff.add(host);
  }
  // Nothing else keeps a VM off on a host that is off, and has left the cluster or never quite joined it.
  for (const host of scene.machines)
    if (
      notes.some(
        (note) =>
          new RegExp(`^${host} (has left|had \\w+ last)`).test(note) ||
          note.includes(`${host} has never reported`),
      )
    )
      (isCareless ? scene.mistakenForOff : scene.scrapped).add(host);
  for (const note of notes.filter((each) => /autostart/i.test(each))) {
    scene.note(`the preview says: ${note}`);
    for (const host of scene.esxiHosts) if (note.includes(host)) vm.strays.announced.add(host);
  }
}

/** True if a host has left the cluster with a copy of the VM. */
export const hasLeft = ({ scene }: Judge, { definedOn }: VmWatch): boolean =>
  definedOn.some((host) => !isEsxi(host) && scene.machines.includes(host) && !scene.members.includes(host));

export const isOnSharedStorage = ({ copies }: VmWatch): boolean =>
  copies.every(({ runsOn, disk }) => runsOn.length === 0 || disk.startsWith('/shared'));

/** The console runs one of these at a time. */
export const isDeploying = ({ orders, scene }: Judge): boolean =>
  scene.troubles.has('deployment') ||
  [...orders].some(({ action }) => ['remove-host', 'add-host', 'grow', 'shrink'].includes(action));
