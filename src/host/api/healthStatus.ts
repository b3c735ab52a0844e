import { type HostStatus, type SectionName, sectionNames } from '../../contract/host-api/hostState.ts';
import { agentProblems } from '../agent/health/agentProblems.ts';
import type { Host } from '../host.ts';
import { type SectionReaders, sectionReaders } from './sectionReaders.ts';
import { sparingReaders } from './sparingReaders.ts';
import { readStatus } from './status.ts';
/** Reads this host for `readHealth`. */
export const statusReader =
  (host: Host, readers: SectionReaders = sectionReaders(host), agentMs?: number) =>
  async (names: readonly SectionName[]): Promise<HostStatus> => {
    const [status, ofAgent] = await Promise.all([
      readStatus(host, readers, names),
      agentProblems(host, agentMs),
    ]);
    return { ...status, errors: [...ofAgent, ...status.errors] };
  };

/** Readers remember what hangs, and must not ask it again for each caller. */
const kept = new WeakMap<Host, SectionReaders>();

/** Has other hosts answered from the agent's last known state. */
export const answerFrom = (host: Host, readers: SectionReaders): void => void kept.set(host, readers);

export function statusForPeer(host: Host, asked: readonly string[]): Promise<HostStatus> {
  if (!kept.has(host)) kept.set(host, sparingReaders(host));
  return statusReader(host, kept.get(host))(sectionNames.filter((name) => asked.includes(name)));
}
