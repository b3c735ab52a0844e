import { useState } from 'react';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useFields } from '../../components/fields/useFields.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { type AddressFields, readAddress, tidyFields } from './addressForm.ts';
import { texts } from './texts.ts';

const words = texts.add;

interface AddHostDialogProps {
  suggestedAddress?: string;
  suggested?: Partial<AddressFields>;
  close: () => void;
  added?: (hostId: string) => void;
}

/**
 * Asks how to reach a host. Questions about the connection itself (fingerprint, password) follow as prompts.
 */
export function AddHostDialog({ suggestedAddress = '', suggested, close, added }: AddHostDialogProps) {
  const call = useCall();
  const { fields, setFields, setProblems, bind } = useFields<AddressFields>({
    address: suggestedAddress,
    port: '',
    user: '',
    identityFile: '',
    ...suggested,
  });
  const [isReadOnly, setReadOnly] = useState(false);
  const submit = async () => {
    const read = readAddress(fields);
    if ('problems' in read) {
      setProblems(read.problems);
      return false;
    }
    const { hostId } = await call('hosts.add', {
      ...read.value,
      ...(isReadOnly ? { readOnly: true } : {}),
    });
    added?.(hostId);
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={words.title}
      submit={submit}
      close={close}
    >
      <TextField
        label={words.address}
        isRequired
        {...bind('address')}
        help={words.addressHelp}
        onBlur={() => setFields(tidyFields(fields))}
      />
      <TextField label={words.user} {...bind('user')} help={words.userHelp} />
      <TextField label={words.port} {...bind('port')} help={words.portHelp} />
      <TextField label={words.key} {...bind('identityFile')} help={words.keyHelp} />
      <Checkbox
        label={words.readOnly}
        description={words.readOnlyHelp}
        isChecked={isReadOnly}
        onChange={setReadOnly}
      />
    </FormDialog>
  );
}
