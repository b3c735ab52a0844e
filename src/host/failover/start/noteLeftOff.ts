import { type FailoverRecord, type FailoverVm, nextStamp } from '../../../contract/cluster/failover.ts';
import { listRecords, storeRecord } from '../../cluster/history/store.ts';
import type { Host } from '../../host.ts';
import { poll } from '../../store/voters.ts';

/** The reason that the record of a failover gives for a VM that was down, and is no longer wanted. */
export const noLongerWanted = 'It was shut down, removed or taken over since.';

/**
 * Enters in the record of the last failover of a VM that an admin has left it off. Problems and metrics go by
 * that record, and would otherwise call the VM down until its host returns. A round that still retries the VM
 * enters this itself. Never rejects, since the decision counts without it.
 */
export async function noteLeftOff(host: Host, uuid: string): Promise<void> {
  try {
    const latest = (await listRecords(host.paths)).find(({ vms }) => vms.some((vm) => vm.uuid === uuid));
    const isGivenUp = (vm: FailoverVm): boolean =>
      vm.uuid === uuid && ['stays-down', 'refused'].includes(vm.outcome) && vm.nextTry === undefined;
    if (latest?.times.ended === undefined || !latest.vms.some(isGivenUp)) return;
    const record: FailoverRecord = {
      ...latest,
      stamp: nextStamp(host.clock.now(), latest.stamp),
      vms: latest.vms.map((vm) =>
        isGivenUp(vm) ? { ...vm, outcome: 'not-wanted', reasons: [noLongerWanted], why: undefined } : vm,
      ),
    };
    await storeRecord(host, record);
    // A host that misses the record fetches it when it rejoins.
    await poll(host, 'members', (other) =>
      host.peers.call(other, 'failover.record', { record }, { timeoutMs: 5000 }),
    );
  } catch (error) {
    host.log.warn({ error, uuid }, 'cannot note in the record of a failover that a VM is left off');
  }
}
