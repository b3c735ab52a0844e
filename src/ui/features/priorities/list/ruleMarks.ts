import type { Policy } from '../../../../contract/cluster/policy.ts';
import { texts as common } from '../texts/common.ts';
import { texts } from '../texts/list.ts';

const words = texts.marks;

/** The rules of each VM in a few words, by uuid. */
export function ruleMarks(policy: Policy): Map<string, string> {
  const marks = new Map<string, string[]>();
  const add = (uuid: string, mark: string) => marks.set(uuid, [...(marks.get(uuid) ?? []), mark]);
  for (const [uuid, rule] of Object.entries(policy.rules.vms)) {
    if (rule.restart === 'leave-down') add(uuid, words.leaveDown);
    if (rule.whenHung === 'restart') add(uuid, words.whenHung);
    if (rule.allowedHosts !== undefined) add(uuid, words.only(rule.allowedHosts));
    if (rule.preferredHosts !== undefined) add(uuid, words.prefers(common.preferred(rule.preferredHosts)));
  }
  for (const { name, kind, vms } of policy.rules.groups) {
    for (const uuid of vms) add(uuid, kind === 'keep-together' ? words.together(name) : words.apart(name));
  }
  return new Map([...marks].map(([uuid, own]) => [uuid, own.join(' · ')]));
}
