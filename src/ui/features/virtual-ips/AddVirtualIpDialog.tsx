import { type VirtualIpSpec, virtualIpSpecSchema } from '../../../contract/cluster/virtualIp.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { HostSelect } from '../../components/fields/HostSelect.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { wholeNumberIn } from '../../components/fields/typedNumber.ts';
import { useFields } from '../../components/fields/useFields.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { usePlaces } from '../kvm-place/FolderField.tsx';
import { texts } from './texts.ts';

const words = texts.add;

interface AddVirtualIpDialogProps {
  clusterId: string;
  hosts: readonly string[];
  close: () => void;
}

export function AddVirtualIpDialog({ clusterId, hosts, close }: AddVirtualIpDialogProps) {
  const call = useCall();
  const { fields, setProblems, bind } = useFields<VirtualIpFields>({
    name: '',
    address: '',
    networkCard: '',
    preferredHost: '',
  });
  const { places } = usePlaces({ clusterId, node: fields.preferredHost || (hosts[0] ?? '') });
  const submit = async () => {
    const read = readVirtualIp(fields);
    if ('problems' in read) {
      setProblems(read.problems);
      return false;
    }
    await call('virtualIp.add', { clusterId, spec: read.value });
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
      <TextField label={words.name} isRequired {...bind('name')} help={words.nameHelp} />
      <TextField label={words.address} isRequired {...bind('address')} help={words.addressHelp} />
      <HostSelect
        label={words.preferredHost}
        {...bind('preferredHost')}
        hosts={hosts}
        none={words.noPreferredHost}
      />
      <TextField
        label={words.card}
        {...bind('networkCard')}
        help={words.cardHelp}
        suggestions={places?.cards}
      />
    </FormDialog>
  );
}

/** The fields of the dialog as typed. `preferredHost` is empty for any host. */
interface VirtualIpFields {
  name: string;
  address: string;
  networkCard: string;
  preferredHost: string;
}

type VirtualIpProblems = Partial<Record<keyof VirtualIpFields, string>>;

const { addressFormat } = texts.add;

/** The virtual IP described by the fields, or what is wrong with which field. */
export function readVirtualIp(
  fields: VirtualIpFields,
): { value: VirtualIpSpec } | { problems: VirtualIpProblems } {
  const networkCard = fields.networkCard.trim();
  const [, address, prefixLength = ''] = /^([^/\s]+)\/(\d{1,3})$/.exec(fields.address.trim()) ?? [];
  if (address === undefined) return { problems: { address: addressFormat } };
  const parsed = virtualIpSpecSchema.safeParse({
    name: fields.name.trim(),
    address,
    prefixLength: wholeNumberIn(prefixLength),
    ...(networkCard === '' ? {} : { networkCard }),
    ...(fields.preferredHost === '' ? {} : { preferredHost: fields.preferredHost }),
  });
  if (parsed.success) return { value: parsed.data };
  const problems: VirtualIpProblems = {};
  for (const { path, message } of parsed.error.issues) {
    const [field] = path;
    if (field === 'name' || field === 'networkCard' || field === 'preferredHost') problems[field] ??= message;
    else if (field === 'prefixLength') problems.address ??= addressFormat;
    else problems.address ??= message;
  }
  return { problems };
}
