import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useFields } from '../../../components/fields/useFields.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { type AddressFields, readAddress, tidyFields } from '../../host-connection/addressForm.ts';
import { texts } from '../../host-connection/texts.ts';
import { logIn as words } from '../texts/hosts.ts';

const { add } = texts;

/** Logs in as the owner of the VMs, and shows why that fails. After a login that works, `FoundEsxiDialog` opens. */
export function WorkstationLogInDialog({ known, close }: { known?: KnownVmwareHost; close: () => void }) {
  const call = useCall();
  const { fields, setFields, setProblems, bind } = useFields<AddressFields>({
    address: known?.address ?? '',
    user: known?.workstation?.user ?? '',
    port: known === undefined || known.sshPort === 22 ? '' : String(known.sshPort),
    identityFile: '',
  });
  const submit = async (): Promise<boolean> => {
    const read = readAddress(fields);
    if ('problems' in read) setProblems(read.problems);
    else await call('vmware.findWorkstation', read.value);
    return 'value' in read;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={words.action}
      submit={submit}
      close={close}
    >
      <TextField
        {...bind('address')}
        label={add.address}
        help={add.addressHelp}
        isRequired
        onBlur={() => setFields(tidyFields(fields))}
      />
      <TextField {...bind('user')} label={add.user} help={words.userHelp} />
      <TextField {...bind('port')} label={add.port} help={add.portHelp} />
      <TextField {...bind('identityFile')} label={add.key} help={add.keyHelp} />
    </FormDialog>
  );
}
