import { useState } from 'react';
import { type StartState, stateInWords } from '../../../contract/vm/startStates.ts';
import { ActionDialog } from '../../components/dialogs/ActionDialog.tsx';
import { Radio, RadioGroup } from '../../components/fields/RadioGroup.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status } from '../../components/status/Status.tsx';
import { fullTime } from '../../components/time/moment.ts';
import { useAnswer } from '../../components/useAnswer.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.start;

interface StartStateDialogProps {
  clusterId: string;
  clusterKey: string;
  /** Any Linux host that answers. */
  node: string;
  vm: { uuid: string; name: string };
  close: () => void;
}

/** The restore points of one repository share a key, and so a row. */
const keyOf = ({ kind, place, node, id }: StartState): string => [kind, place, node && id].join();

/** Lists all states that a VM can start from, and starts the one that the admin chooses. */
export function StartStateDialog({
  clusterId,
  clusterKey,
  node,
  vm: { uuid, name },
  close,
}: StartStateDialogProps) {
  const call = useCall();
  const quick = useAnswer(() => call('vm.states', { clusterId, node, uuid, withBackups: false }), uuid);
  const whole = useAnswer(() => call('vm.states', { clusterId, node, uuid, withBackups: true }), uuid);
  const { states = [], gaps = [] } = whole.answer ?? quick.answer ?? {};
  const keys = states.map(keyOf);
  const rows = states.filter((state, index) => keys.indexOf(keyOf(state)) === index);
  const [picked, setPicked] = useState<string>();
  const chosen = rows.find((state) => keyOf(state) === picked) ?? rows[0];
  const key = chosen === undefined ? '' : keyOf(chosen);

  const order =
    chosen?.node === undefined ? undefined : { clusterId, node: chosen.node, uuid, oldDisks: chosen.id };
  const asked = useAnswer(
    () => order && call('replica.start', order).then((answer) => ({ ...answer, key })),
    key,
  );
  const preview = asked.error === null && asked.answer?.key === key ? asked.answer : undefined;
  const perform = async (): Promise<void> => {
    if (order !== undefined) await call('replica.start', { ...order, acceptedS: preview?.lossS });
    else if (chosen !== undefined)
      navigate({
        screen: 'restore-points',
        key: clusterKey,
        repository: chosen.place,
        uuid,
      });
  };
  const isRestore = chosen !== undefined && order === undefined;
  return (
    <ActionDialog
      title={words.title(name)}
      action={isRestore ? words.toRestore : words.action}
      isDanger={!isRestore}
      isDisabled={!isRestore && preview === undefined}
      perform={perform}
      close={close}
    >
      {rows.length === 0 ? null : (
        <RadioGroup label={words.states}>
          {rows.map((state) => (
            <Radio
              key={keyOf(state)}
              label={stateInWords(state)}
              description={words.state(
                state,
                fullTime(state.at),
                keys.filter((each) => each === keyOf(state)).length - 1,
              )}
              isChecked={state === chosen}
              onChange={() => {
                setPicked(keyOf(state));
                asked.again();
              }}
            />
          ))}
        </RadioGroup>
      )}
      {whole.error === null ? null : <ErrorNotice error={whole.error} />}
      {whole.error === null && whole.answer === null ? <Status tone="waiting">{words.listing}</Status> : null}
      {whole.answer?.states.length === 0 ? <Status tone="error">{words.none(name)}</Status> : null}
      {gaps.length === 0 ? null : <p className="mm-dim">{gaps.join(' ')}</p>}
      {order && asked.error && <ErrorNotice error={asked.error} />}
      {order && !asked.error && (
        <strong role="status">{preview ? words.loss(preview.lossS) : words.asking}</strong>
      )}
      {preview &&
        (preview.warning === undefined ? (
          <p>{words.otherwise}</p>
        ) : (
          <Status tone="warning">{preview.warning}</Status>
        ))}
    </ActionDialog>
  );
}
