import { useState } from 'react';
import type { StartOffer, StartTarget } from '../../../../contract/vm/vmStart.ts';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { ChooseHostDialog } from '../../host-choice/ChooseHostDialog.tsx';
import { type Target } from '../../host-choice/target.ts';
import { texts } from '../texts/actions.ts';

const words = texts.start;

interface StartOnDialogProps {
  clusterId: string;
  /** `node`: the host that has mounted the quorum disk with the VM's definition. */
  vm: Target;
  close: () => void;
}

/**
 * Selects the host on which to start a VM that is down. The cluster reports what speaks for and against each
 * host.
 */
export function StartOnDialog({ clusterId, vm, close }: StartOnDialogProps) {
  const call = useCall();
  const now = useNow();
  const [offer, setOffer] = useState<StartOffer | null>(null);
  const { node, uuid, name } = vm;
  const ask = async () => {
    const found = await call('vm.startTargets', { clusterId, node, uuid });
    setOffer(found);
    return found.targets;
  };
  return (
    <ChooseHostDialog
      title={words.title(name)}
      description={
        offer?.savedAt === undefined
          ? words.meaning
          : words.meaningOfSaved(offer.home, momentWord(offer.savedAt, now))
      }
      label={words.on}
      action={words.action}
      ask={ask}
      textOf={targetText}
      isAble={({ obstacle }) => obstacle === undefined}
      best={bestOf}
      perform={({ host }) => call('vm.startOn', { clusterId, vms: [{ ...vm, to: host }] })}
      close={close}
    />
  );
}

/**
 * The first host without an obstacle or a concern, preferably one that has passed a trial start. Only the
 * admin can select a host with a concern.
 */
function bestOf(targets: readonly StartTarget[]): StartTarget | undefined {
  const good = targets.filter(({ obstacle, concern }) => obstacle === undefined && concern === undefined);
  return good.find(({ proved }) => proved) ?? good[0];
}

function targetText({ obstacle, concern, proved }: StartTarget): string {
  if (obstacle !== undefined) return words.cannot(obstacle);
  const room = concern === undefined ? words.hasRoom : words.possible(concern);
  return proved ? `${room} ${words.tried}` : room;
}
