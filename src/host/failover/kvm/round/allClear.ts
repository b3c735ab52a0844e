import { leftOffMessage, type Message } from '../../../cluster/notify/message.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import type { NamedVm } from '../../../store/register/entry.ts';
import type { FailoverWorld } from '../model/deps.ts';

/*
 * An alarm is the cluster's note that the admins were notified of VMs being down. This file checks that these
 * VMs really run again before the admins get the all-clear.
 */

type World = Pick<FailoverWorld, 'peers' | 'clock' | 'engine' | 'isOutdated'>;

/**
 * Returns the VMs of `vms` that no host reports as running. All members are asked, and then the `homes` that
 * are not members, since a host runs VMs without its engine too.
 */
export async function notSeenRunning(
  world: World,
  vms: readonly NamedVm[],
  homes: readonly string[],
): Promise<NamedVm[]> {
  // An engine that does not answer counts as having no members: the end of an alarm must be reported even
  // then. At worst, a VM that runs is reported as not running, but never the reverse.
  const members = vms.length === 0 ? [] : await onlineMembers(world.engine).catch((): string[] => []);
  const outside = homes.filter((home) => !members.includes(home));
  const notOnMembers = await notRunningOn(world, members, vms);
  return await notRunningOn(world, outside, notOnMembers, new Set(outside));
}

/**
 * Returns the VMs that none of these hosts reports as running. The `hurried` hosts are asked only once,
 * because they are probably dead.
 */
async function notRunningOn(
  world: World,
  hosts: readonly string[],
  vms: readonly NamedVm[],
  hurried?: ReadonlySet<string>,
): Promise<NamedVm[]> {
  if (vms.length === 0) return [];
  const { surveys } = await survey(world.peers, world.clock, hosts, hurried && { hurried });
  const running = new Set<string>();
  // An outdated copy that runs is not the VM. A host that is not updated yet reports no marks.
  for (const { running: there, copyMarks } of surveys)
    for (const { uuid } of vms.filter((vm) => there.some((each) => each.uuid === vm.uuid)))
      if (copyMarks === undefined || !(await world.isOutdated(uuid, copyMarks[uuid]))) running.add(uuid);
  return vms.filter(({ uuid }) => !running.has(uuid));
}

/**
 * Notifies the admins that the alarm of `homes` has ended. An alarm also ends when a VM is left off, restored
 * or removed, so the VMs that were `reported` as down are checked first. If all of them are seen running, the
 * admins get the message of `makeAllClear`, which is called with the UUIDs of the running VMs. Otherwise they
 * get a message that names the VMs that are off.
 */
export async function notifyEndOfAlarm(
  world: World & Pick<FailoverWorld, 'notify'>,
  homes: readonly string[],
  reported: readonly NamedVm[],
  makeAllClear: (running: ReadonlySet<string>) => Message,
): Promise<void> {
  const unseen = await notSeenRunning(world, reported, homes);
  const running = reported.filter((vm) => !unseen.includes(vm));
  const message = makeAllClear(new Set(running.map(({ uuid }) => uuid)));
  const off = new Set(unseen.map(({ name }) => name));
  world.notify(off.size === 0 ? message : leftOffMessage(homes, [...off], message));
}
