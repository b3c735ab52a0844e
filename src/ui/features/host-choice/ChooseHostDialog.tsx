import { Spinner } from '@patternfly/react-core';
import { type ReactNode, useState } from 'react';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Radio, RadioGroup } from '../../components/fields/RadioGroup.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { useOnArrival } from '../../components/useOnArrival.ts';
import { texts } from './texts.ts';

const words = texts.hosts;

/** `host` is null if the planner finds a host for each VM. */
interface Choice {
  host: string | null;
}

interface ChooseHostDialogProps<T extends Choice> {
  title: string;
  description: string;
  /** Label above the hosts. */
  label: string;
  action: string;
  /** Asks the cluster what speaks for and against each host. */
  ask: () => Promise<readonly T[]>;
  textOf: (target: T) => ReactNode;
  isAble: (target: T) => boolean;
  /** The host to preselect. Without this function, the admin must select one. */
  best?: (targets: readonly T[]) => T | undefined;
  perform: (target: T) => Promise<unknown>;
  close: () => void;
}

/** Selects one host of the cluster. The hosts themselves report whether they are suitable. */
export function ChooseHostDialog<T extends Choice>(props: ChooseHostDialogProps<T>) {
  const { title, description, label, action, ask, textOf, isAble, best, perform, close } = props;
  const [targets, setTargets] = useState<readonly T[] | null>(null);
  const [chosen, setChosen] = useState<T | undefined>();
  const search = useAction(async () => {
    const found = await ask();
    setTargets(found);
    setChosen(best?.(found));
  });
  useOnArrival(() => void search.run());
  const submit = async () => {
    if (chosen === undefined) return false;
    await perform(chosen);
    return true;
  };
  return (
    <FormDialog
      title={title}
      description={description}
      action={action}
      size="medium"
      isDisabled={chosen === undefined}
      submit={submit}
      close={close}
    >
      <ErrorNotice error={search.error} retry={{ label: words.tryAgain, run: () => void search.run() }} />
      {search.pending ? <Spinner size="md" aria-label={words.asking} /> : null}
      {targets === null ? null : (
        <RadioGroup label={label}>
          {targets.map((target) => (
            <Radio
              key={target.host ?? ''}
              label={target.host ?? words.planned}
              description={textOf(target)}
              isDisabled={!isAble(target)}
              isChecked={chosen?.host === target.host}
              onChange={() => setChosen(target)}
            />
          ))}
          {targets.length === 0 ? words.none : null}
        </RadioGroup>
      )}
    </FormDialog>
  );
}
