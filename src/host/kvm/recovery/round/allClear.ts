import type { NamedVm } from '../../../copies/entry.ts';
import { leftOffMessage, type Message } from '../../../notify/message.ts';
import { onlineMembers } from '../../../survey/members.ts';
import { survey } from '../../../survey/survey.ts';
import type { FailoverWorld } from '../model/deps.ts';

/** Asks all members, or only `fallback` if the engine does not answer: the end of an alarm must be reported even then. */
export async function notSeenRunning(
  world: Pick<FailoverWorld, 'peers' | 'clock' | 'engine'>,
  vms: readonly NamedVm[],
  fallback: readonly string[],
): Promise<NamedVm[]> {
  const members = vms.length === 0 ? [] : await onlineMembers(world.engine).catch(() => fallback);
  const { surveys } = await survey(world.peers, world.clock, members);
  const running = new Set(surveys.flatMap((each) => each.running.map(({ uuid }) => uuid)));
  return vms.filter(({ uuid }) => !running.has(uuid));
}

/**
 * Tells the admins that the alarm of `homes` has ended. It also ends when a VM is left off, restored or removed, so
 * `allRun` is sent only if each VM that was `reported` as down is seen running.
 */
export async function notifyEndOfAlarm(
  world: Pick<FailoverWorld, 'peers' | 'clock' | 'engine' | 'notify'>,
  homes: readonly string[],
  reported: readonly NamedVm[],
  allRun: Message,
): Promise<void> {
  const off = new Set((await notSeenRunning(world, reported, homes)).map(({ name }) => name));
  world.notify(off.size === 0 ? allRun : leftOffMessage(homes, [...off], allRun));
}
