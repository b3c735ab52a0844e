import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { EsxiHost } from '../../../../health/site/vmware.ts';
import { type VmwareHostDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { board as words } from '../texts/failover.ts';
import { type BoardForm, type BoardProblems, boardForm, readBoard } from './boardForm.ts';

/** The fence agents for the usual management boards. Any other one can be typed. */
const boardAgents = [
  'fence_ipmilan',
  'fence_redfish',
  'fence_idrac',
  'fence_ilo4',
  'fence_ilo5',
  'fence_imm',
];

interface BoardDialogProps extends VmwareHostDialogProps {
  all: readonly EsxiHost[];
}

/** Enters, tests or removes the board by which a host is fenced. */
export function BoardDialog({ clusterId, host: { name, known }, all, close }: BoardDialogProps) {
  const call = useCall();
  const [form, setForm] = useState(() => boardForm(known.board));
  const [isEdited, setEdited] = useState(false);
  const [problems, setProblems] = useState<BoardProblems>({});
  /** Counts only for the form that was tested. */
  const [tested, setTested] = useState<{ form: BoardForm; power: string }>();
  const isStored = known.board !== undefined && !isEdited;
  const hosts = all.flatMap((host) => (host.known.protected ? host.name : []));
  const read = () => {
    const { board, problems: found } = readBoard(form);
    setProblems(found);
    return board;
  };
  const test = useAction(async () => {
    setTested(undefined);
    const board = isStored ? undefined : read();
    if (board === undefined && !isStored) return;
    setTested({ form, ...(await call('vmware.testBoard', { clusterId, name, board })) });
  });
  const remove = useAction(async () => {
    await call('vmware.protect', { clusterId, hosts, boards: { [name]: null } });
    close();
  });
  const submit = async (): Promise<boolean> => {
    const board = read();
    if (board !== undefined) await call('vmware.protect', { clusterId, hosts, boards: { [name]: board } });
    return board !== undefined;
  };
  const field = (key: keyof BoardForm) => ({
    ...{ label: words[key], value: form[key], problem: problems[key] },
    onChange: (value: string) => {
      setForm({ ...form, [key]: value });
      setProblems({ ...problems, [key]: undefined });
      setEdited(true);
    },
  });
  const error = test.error ?? remove.error;
  return (
    <FormDialog
      title={words.title(name)}
      description={known.workstation === undefined ? words.intro : words.workstation}
      action={words.save}
      size="medium"
      isDisabled={isStored}
      submit={submit}
      close={close}
    >
      <div className="mm-esxi-fields">
        <TextField {...field('address')} isRequired />
        <TextField {...field('port')} help={words.portHelp} />
        <TextField {...field('user')} />
        <TextField {...field('password')} type="password" />
        <TextField {...field('agent')} isRequired help={words.agentHelp} suggestions={boardAgents} />
        <TextField {...field('options')} help={words.optionsHelp} />
      </div>
      {known.board === undefined ? null : <p className="mm-dim">{words.again(known.board.options ?? [])}</p>}
      <div className="mm-bar">
        <Button
          variant="secondary"
          isLoading={test.pending}
          isDisabled={test.pending}
          onClick={() => void test.run()}
        >
          {words.test}
        </Button>
        {known.board === undefined ? null : (
          <Button variant="secondary" isDanger isDisabled={remove.pending} onClick={() => void remove.run()}>
            {words.remove}
          </Button>
        )}
        <span role="status">
          {tested?.form === form ? <Status tone="ok">{words.power(tested.power)}</Status> : null}
        </span>
      </div>
      {error === null ? null : <ErrorNotice error={error} />}
    </FormDialog>
  );
}
