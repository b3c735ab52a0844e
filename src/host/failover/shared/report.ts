import type { FailoverRecord } from '../../../contract/cluster/failover.ts';
import { endedMessage, type Message, staysDownMessage } from '../../cluster/notify/message.ts';

export interface Outcome {
  /** True when every VM has an outcome for the first time. */
  isFirstEnd: boolean;
  /** True if a VM is down of which the admins have not been notified. */
  hasNewlyDown: boolean;
}

/** What the admins hear once nothing is left to start for now. Starts after a boot that all succeed are only recorded. */
export function outcomeMessage(record: FailoverRecord, outcome: Outcome): Message | undefined {
  if (outcome.isFirstEnd && record.kind === 'failover') return endedMessage(record);
  return outcome.hasNewlyDown ? staysDownMessage(record) : undefined;
}
