import { useState } from 'react';
import type { RestoreTarget } from '../../../../contract/backups/restoreTarget.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import type { RestoreForm } from './restoreForm.ts';

type Chosen = Pick<RestoreForm, 'storage' | 'devices'>;

/**
 * The admin's choice of pool or devices. It holds for one host only, since the same path is another device elsewhere.
 * `pools` is undefined unless that host can restore to volumes: earlier releases would ignore the choice.
 */
export function useStorage(
  { clusterId, isEmbedded }: { clusterId: string; isEmbedded: boolean },
  { node, isToKvm, isRollback }: { node: string; isToKvm: boolean; isRollback: boolean },
) {
  const call = useCall();
  const ask = async () => ({ node, ...(await call('backups.pools', { clusterId, node })) });
  const { answer } = useAnswer(() => (isEmbedded ? undefined : ask()), node);
  const pools = isToKvm && answer?.node === node ? answer.pools : undefined;
  const about = `${node} ${isRollback}`;
  const [last, setLast] = useState({ about, chosen: {} as Chosen, isConfirmed: false });
  const { chosen, isConfirmed } =
    pools !== undefined && last.about === about ? last : { chosen: {} as Chosen, isConfirmed: false };
  return {
    pools,
    chosen,
    isConfirmed,
    change: (part: Chosen) => setLast({ about, chosen: { ...chosen, ...part }, isConfirmed: false }),
    confirm: (is: boolean) => setLast({ about, chosen, isConfirmed: is }),
  };
}

/** The block devices that a restore overwrites. */
export const devicesIn = (to: RestoreTarget): string[] =>
  ('places' in to ? (to.places ?? []) : []).flatMap((place) => ('device' in place ? place.device : []));
