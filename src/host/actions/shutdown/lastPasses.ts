import { minuteMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { earlierReplicaIsKept, readSending, type SendingStatus } from '../../replicas/status.ts';

const lookEveryMs = 1000;
/** These take about a minute. The stop of a VM ends the pass that was under way, so one failure says nothing. */
const mostFailures = 6;
/** A pass shows no progress while its receiver applies a large log, or while a move that was cut off is undone. */
const stalledMs = 5 * minuteMs;

interface LastPasses {
  /** When the VMs were off. The default is now. */
  since?: number;
  /** Selects the VMs. The default is those on KVM. */
  isOwn?: (status: SendingStatus) => boolean;
  /** True once the shutdown can wait no longer. */
  isLate(): boolean;
  /** The other hosts whose replicas are worth waiting for. */
  receivers(): Promise<string[]>;
}

/**
 * Waits until the replicas have all that this host's VMs wrote before they stopped, for as long as that makes
 * progress. Returns the hosts whose replicas lack nothing, by the UUIDs of the VMs.
 */
export async function untilLastPasses(host: Host, passes: LastPasses): Promise<Record<string, string>> {
  const { clock } = host;
  const { since: stoppedAt = clock.now(), isOwn = ({ from }) => from === undefined } = passes;
  const isWhole = ({ at = 0 }: SendingStatus): boolean => at >= stoppedAt;
  let progress = { mark: '', at: clock.elapsed() };
  const failedBefore = new Map<string, number>();
  for (; ; await clock.sleep(lookEveryMs)) {
    const now = clock.elapsed();
    const all = (await readSending(host)).filter(isOwn);
    const behind = all.filter(
      (each) => !isWhole(each) && each.error?.message !== earlierReplicaIsKept.message,
    );
    const mark = JSON.stringify(behind.map(({ sent, copying }) => [sent, copying?.share]));
    if (mark !== progress.mark) progress = { mark, at: now };
    const online = behind.length === 0 ? [] : await passes.receivers();
    const awaited = behind.filter(({ uuid, peer, copying, failures = 0 }) => {
      const before = Math.min(failedBefore.get(uuid) ?? failures, failures);
      failedBefore.set(uuid, before);
      const hasPeer = online.some((name) => name === peer || name === copying?.to);
      return hasPeer && failures - before < mostFailures;
    });
    if (awaited.length === 0 || passes.isLate() || now - progress.at > stalledMs)
      return Object.fromEntries(all.filter(isWhole).map(({ uuid, peer = '' }) => [uuid, peer]));
  }
}
