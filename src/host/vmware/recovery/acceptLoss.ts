import { MinimeError } from '../../../contract/errors.ts';
import { type HostCallParams, type HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { lossInWords } from '../../../contract/vm/replicas.ts';
import { noteEvent } from '../../history/note.ts';
import { type Host } from '../../host.ts';
import { replicatedOnEsxi } from '../../replicas/status.ts';
import { giveOrder } from './orders.ts';

/** The keeper's figure and that of the replica's own host may differ by their clocks. */
const slackS = 10;

/** Has the failover start a VM from its replica, beyond its limit or although it was off. Without `acceptedS`, only tells the loss. Undefined unless it is on ESXi. */
export async function acceptLoss(
  host: Host,
  { uuid, acceptedS, by }: HostCallParams<'replica.start'>,
): Promise<HostCallResult<'replica.start'> | undefined> {
  const vm = (await replicatedOnEsxi(host)).find((each) => each.uuid === uuid);
  if (vm === undefined) return undefined;
  const {
    name,
    from,
    replica: { lossS, isFenced },
  } = vm;
  if (isFenced !== true)
    throw new MinimeError({
      kind: 'conflict',
      message: `${from} has newer data of ${name}, and is not confirmed to be off.`,
      remedy: 'Start it there. Or switch that host off, and confirm that.',
    });
  if (lossS === undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `No host that answers has a complete replica of ${name}.`,
      remedy: `Bring ${from} or the host of its replica back, or restore it from a backup.`,
    });
  if (acceptedS === undefined) return { lossS };
  await giveOrder(host, { kind: 'try-again', uuids: [uuid], acceptedS: acceptedS + slackS });
  await noteEvent(host, {
    kind: 'vm-decided',
    severity: 'info',
    by,
    text: `A loss of up to ${lossInWords(acceptedS)} was accepted for ${name}.`,
  });
  return { lossS };
}
