import type { Finding } from '../../../contract/finding.ts';
import type { FailoverSection } from '../../../contract/host-api/hostState.ts';
import { newerRemedy } from '../../../contract/stored/stored.ts';
import { withTimeout } from '../../../util/time.ts';
import { ownOnly, readMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import { readAutostarts } from '../../cluster/run-files/autostarts.ts';
import { readFailedStarts } from '../../cluster/run-files/failedStarts.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { readUntriedVms } from '../../cluster/run-files/untriedVms.ts';
import { readUplinks } from '../../cluster/run-files/uplinks.ts';
import { configIfGood, type Host } from '../../host.ts';
import { findingOf } from '../../util/findingOf.ts';

const answerMs = 5000;

export async function readFailoverSection(host: Host): Promise<FailoverSection> {
  const [away, own, twice, copies, rejoined, moved, moves, autostarts, untried, restored] = await Promise.all(
    [
      readActivity(host, 'failover'),
      readActivity(host, 'rejoin'),
      readActivity(host, 'runs-twice'),
      readActivity(host, 'copies'),
      hasFlag(host, 'rejoined'),
      readMovedAway(host),
      readMoves(host),
      readAutostarts(host),
      readUntriedVms(host),
      readFailedStarts(host),
    ],
  );
  return {
    rejoined,
    problems: [
      ...twice.problems,
      ...copies.problems,
      ...(await readActivity(host, 'replicas')).problems,
      ...(await readActivity(host, 'bitmaps')).problems,
      ...(await readUplinks(host)).problems,
      ...away.problems,
      ...own.problems,
      ...moved.problems,
      ...(autostarts?.problems ?? []),
      ...untried.problems,
      ...restored,
    ],
    movedAway: moved.vms,
    moves,
  };
}

async function readMovedAway(
  host: Host,
): Promise<{ vms?: NonNullable<FailoverSection['movedAway']>; problems: Finding[] }> {
  const config = await configIfGood(host);
  if (config === undefined) return { problems: [] };
  const { nodeName } = config;
  try {
    const disk = await withTimeout(diskOf(host, nodeName), answerMs, { clock: host.clock });
    if (disk === undefined) return { problems: [] };
    const found = await withTimeout(readMoved(disk), answerMs, { clock: host.clock });
    if (found.state === 'good') {
      const own = ownOnly(found.value);
      return {
        vms: own.map(({ uuid, name, to, at, chosen }) => ({ uuid, name, to, at, ...(chosen && { chosen }) })),
        problems: [],
      };
    }
    if (found.state === 'missing') return { vms: [], problems: [] };
    return {
      problems: [
        {
          id: 'moved-unusable',
          severity: 'error',
          host: nodeName,
          title: `It is not known which VMs of ${nodeName} were moved to other hosts.`,
          cause: found.cause,
          remedy: found.isNewer ? newerRemedy : 'Find out who can write to the shared storage.',
        },
      ],
    };
  } catch (error) {
    return {
      problems: [findingOf(error, { id: 'moved-not-read', severity: 'warning', host: nodeName })],
    };
  }
}
