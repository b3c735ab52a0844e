import type { ErrorInfo } from '../../../contract/errors.ts';
import { minuteMs } from '../../../util/units.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isInCluster } from './obstacles.ts';
import type { Turn } from './turn.ts';

const rejoinMs = 15 * minuteMs;

/** What this host still lacks after a boot or a restart of its engine. Until then, it may yet start VMs by itself. */
async function lackAfterBoot({ host, self }: Turn): Promise<ErrorInfo | undefined> {
  if (!isInCluster(await host.engine.state({ fresh: true }), self))
    return {
      kind: 'timeout',
      message: `${self} has not joined the cluster again.`,
      remedy: `See "journalctl -u corosync -u pacemaker -u sbd" on ${self}.`,
    };
  const hasDisk = (await host.quorumDisks.mounted()).some(({ home }) => home === self);
  if (hasDisk && (await hasFlag(host, 'rejoined'))) return undefined;
  return {
    kind: 'timeout',
    message: `${self} does not have its quorum disk back.`,
    remedy: `See "vmcl status" on ${self}, and check its storage.`,
  };
}

export const untilBack = (turn: Turn): Promise<void> => turn.until(rejoinMs, () => lackAfterBoot(turn));
