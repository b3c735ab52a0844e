import { type ReactNode, useState } from 'react';
import { type OfferedObject } from '../../../../contract/backups/site.ts';
import { basicChoice, isTicked, ObjectTicks, objectChoice, Tick, useTicks } from '../recovery/Tick.tsx';
import { texts } from '../texts/index.ts';
import { type RestoreForm } from './restoreForm.ts';

interface OtherHost {
  chosen: Pick<RestoreForm, 'basicHardware' | 'recreate'>;
  fields: ReactNode;
  /** Say what is ticked, since the fields may be out of view. */
  notes: string[];
  /** Takes what a preview has found lacking. It stays on offer while the next one is pending, or fails. */
  learn: (lacking: readonly OfferedObject[] | undefined) => void;
}

/** The choices for a host that differs from the one that the VM was backed up on. */
export function useOtherHost(uuid: string): OtherHost {
  const ticks = useTicks();
  const [objects, setObjects] = useState<readonly OfferedObject[]>([]);
  const recreate = objects.filter((one) => isTicked(ticks, objectChoice(one)));
  return {
    chosen: {
      basicHardware: isTicked(ticks, basicChoice(uuid)) || undefined,
      recreate: recreate.length === 0 ? undefined : recreate,
    },
    fields: (
      <>
        <ObjectTicks ticks={ticks} objects={objects} />
        <Tick ticks={ticks} choice={basicChoice(uuid)} />
      </>
    ),
    notes: recreate.map(({ kind, name, summary }) => texts.recovery.gets(kind, name, summary)),
    learn: (lacking) => {
      if (lacking !== undefined && lacking !== objects) setObjects(lacking);
    },
  };
}
