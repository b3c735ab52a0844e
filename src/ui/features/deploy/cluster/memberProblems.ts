import { deploymentSpecSchema } from '../../../../contract/deployment/deployment.ts';
import type { NewMember } from '../defaults/newMember.ts';
import { texts } from '../texts/index.ts';

const words = texts.problems;

const hostSchema = deploymentSpecSchema.shape.hosts.element;

/** What is wrong with the fields of a joining host, by `nodeName`, `link:N` and `quorumDiskDevice`. */
export function memberProblems(member: NewMember, staying: readonly string[]): Record<string, string> {
  const problems: Record<string, string> = {};
  const parsed = hostSchema.safeParse({
    hostId: 'new',
    nodeName: member.nodeName.trim(),
    linkAddresses: member.linkAddresses.map((text) => text.trim()),
  });
  for (const { path, message } of parsed.success ? [] : parsed.error.issues) {
    if (path[0] === 'nodeName') problems.nodeName ??= message;
    else problems[`link:${String(path[1] ?? 0)}`] ??= words.linkAddress;
  }
  const taken = staying.map((name) => name.toLowerCase());
  if (taken.includes(member.nodeName.trim().toLowerCase())) {
    problems.nodeName ??= words.nameTaken;
  }
  if (member.quorumDiskDevice !== null && !member.quorumDiskDevice.trim().startsWith('/dev/')) {
    problems.quorumDiskDevice ??= words.devicePath;
  }
  return problems;
}
