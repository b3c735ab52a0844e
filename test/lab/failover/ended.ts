import { setTimeout as sleep } from 'node:timers/promises';
import type { FailoverRecord, FailoverVm } from '../../../src/contract/cluster/failover.ts';
import type { LabConsole } from '../../support/labConsole.ts';

export interface WantedFailover {
  kind: FailoverRecord['kind'];
  failed: readonly string[];
  /** It began after this, in Unix milliseconds. Lab hosts share this machine's clock. */
  since: number;
}

/** A failover ends before that if a host that got VMs is slow to save their definitions. */
const handoverMs = 60_000;

/** Waits until a failover of these hosts has ended and its VMs are handed over. Resolves with its complete record. */
export async function endedFailover(
  console_: LabConsole,
  clusterId: string,
  { kind, failed, since }: WantedFailover,
): Promise<FailoverRecord> {
  let id: string | undefined;
  await console_.until(`the ${kind} of ${failed.join(' and ')} has ended`, ({ hosts }) => {
    const found = hosts
      .flatMap(({ sections }) => sections.history?.failovers ?? [])
      .find(
        (one) =>
          one.kind === kind &&
          one.begun >= since &&
          one.ended !== undefined &&
          failed.every((host) => one.failed.includes(host)),
      );
    id = found?.id;
    return found !== undefined;
  });
  if (id === undefined) throw new Error('until() has seen it');
  for (const end = Date.now() + handoverMs; ; await sleep(1000)) {
    const { record } = await console_.call('history.get', { clusterId, id });
    if (record.vms.every(isHandedOver) || Date.now() > end) return record;
  }
}

const isHandedOver = ({ outcome, host, home, handedOver }: FailoverVm): boolean =>
  outcome !== 'running' || host === home || handedOver;
