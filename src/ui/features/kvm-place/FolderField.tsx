import { Radio } from '@patternfly/react-core';
import { type ComponentProps, useEffectEvent, useId, useLayoutEffect, useRef } from 'react';
import { backupDefaults } from '../../../contract/backups/defaults.ts';
import { keptBytes } from '../../../contract/backups/retentionSpace.ts';
import { type CallInput } from '../../../contract/console-api/consoleApi.ts';
import { type FolderUse, foldersFor } from '../../../planner/folders.ts';
import { formatBytes } from '../../../util/words.ts';
import { TextField } from '../../components/fields/TextField.tsx';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { useAnswer } from '../../components/useAnswer.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { folders as words } from './texts.ts';

export type OnHost = CallInput<'hosts.places'>;

/** Null until this host has answered. */
export function usePlaces(on: OnHost) {
  const call = useCall();
  const about = JSON.stringify(on);
  const { answer, error } = useAnswer(async () => ({ about, ...(await call('hosts.places', on)) }), about);
  return { places: answer?.about === about ? answer : null, error };
}

interface FolderFieldProps extends ComponentProps<typeof TextField> {
  on: OnHost;
  /** `restore`: an existing repository. `import`: a file. */
  use?: FolderUse;
  /** Bytes. */
  needed?: number | undefined;
  /** Whether an empty field gets the best folder. By default, if it is required. */
  proposes?: boolean;
}

/** A folder that is typed, or chosen from those of its host. */
export function FolderField({ on, use = 'disks', needed: given, proposes, ...field }: FolderFieldProps) {
  const id = useId();
  const { places, error } = usePlaces(on);
  const disks = given ?? (use === 'backups' ? places?.vmBytes : undefined) ?? 0;
  const needed = use === 'backups' ? keptBytes(disks, backupDefaults.retention) : disks;
  const { offered, best } = foldersFor(use, places?.folders ?? [], needed);
  const box = useRef<HTMLDivElement>(null);
  const propose = useEffectEvent((path: string) => {
    if (!(proposes ?? field.isRequired) || field.value !== '') return;
    field.onChange(path);
    // The admin may be about to type.
    queueMicrotask(() => box.current?.querySelector<HTMLInputElement>('input:focus')?.select());
  });
  // A passive effect can run after the next keystroke, and would overwrite it.
  useLayoutEffect(() => void (best && propose(best)), [best]);
  return (
    <div ref={box}>
      <TextField {...field} />
      <p className="mm-because" role="status">
        {places === null
          ? error === null
            ? words.asking
            : words.unknown(error.message)
          : needed > 0 &&
            (needed === disks
              ? words.needed(formatBytes(disks))
              : words.kept(formatBytes(disks), formatBytes(needed)))}
      </p>
      {use === 'backups' && places !== null && offered.length === 0 ? (
        <p className="mm-because">{words.onlySystemDisk}</p>
      ) : null}
      <Bounded rows={offered.length} label={words.title}>
        {offered.map(({ path, free, beside, kind }, index) => {
          const notes = [
            free === null ? words.silent : words.free(formatBytes(free), free < needed),
            ['backups', 'vault'].includes(use) && beside ? words.beside[beside] : [],
            kind === 'repository' ? words.repository : [],
          ];
          return (
            <Radio
              key={path}
              id={`${id}-${index}`}
              name={id}
              label={kind === 'import' ? path : `${path} – ${notes.flat().join(', ')}`}
              isChecked={field.value === path}
              onChange={() => field.onChange(path)}
            />
          );
        })}
      </Bounded>
    </div>
  );
}
