import { useMemo, useState } from 'react';
import { folderSchema } from '../../../../contract/backups/backup.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectBackups } from '../../../store/selectors/backups.ts';
import type { Cluster } from '../../../store/selectors/clusters.ts';
import type { ClusterVmware } from '../../../store/selectors/vmware.ts';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { useVmFolder } from '../../kvm-place/useVmFolder.ts';
import { VmPicker } from '../../vm-picker/VmPicker.tsx';
import { prepare as words } from '../texts/moves.ts';
import { listed, whyNotMovable } from './movable.ts';

interface MoveDialogProps {
  cluster: Cluster;
  clusterId: string;
  vmware: ClusterVmware;
  /** UUIDs that are selected at first. */
  first: readonly string[];
  close: () => void;
}

/** Begins to copy VMs to KVM. The list of moves shows how it goes on. */
export function MoveDialog({ cluster, clusterId, vmware, first, close }: MoveDialogProps) {
  const call = useCall();
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  const repositories = (backups?.settings.repositories ?? []).map(({ name }) => name);
  const hosts = cluster.hosts.filter(({ host }) => host?.freshness === 'live').map(({ name }) => name);
  const [uuids, setUuids] = useState(first);
  const [to, setTo] = useState(vmware.keeper?.name ?? hosts[0] ?? '');
  const [chosenRepository, setRepository] = useState<string>();
  const [typedFolder, setFolder] = useState<string>();
  const [problem, setProblem] = useState<string>();
  const usualFolder = useVmFolder(cluster, to);
  const folder = typedFolder ?? usualFolder;
  // Where their backups are already, only the changes need to be copied.
  const repository =
    chosenRepository ?? backups?.rows.find(({ uuid }) => uuids.includes(uuid))?.repository ?? repositories[0];
  const groups = vmware.vms.flatMap(({ uuid, networks }) => (uuids.includes(uuid) ? networks : []));
  const networks = useNetworks(groups, vmware.settings.networks, true);
  const movable = useMemo(() => {
    const rows = vmware.vms.filter((vm) => whyNotMovable(vm, vmware.moves) === undefined).map(listed);
    const names = new Map(vmware.vms.map(({ uuid, name }) => [uuid, name]));
    const nameOf = (uuid: string): string => names.get(uuid) ?? uuid;
    return { rows, byUuid: new Map(rows.map((row) => [row.uuid, row])), nameOf };
  }, [vmware]);
  if (repository === undefined) {
    const toBackups = () =>
      Promise.resolve(navigate({ screen: 'cluster', key: cluster.key, tab: 'backups' }));
    return (
      <ActionDialog title={words.title} action={words.toBackups} perform={toBackups} close={close}>
        <p>{words.noRepository}</p>
      </ActionDialog>
    );
  }
  const submit = async (): Promise<boolean> => {
    const path = folderSchema.safeParse(folder);
    const changed = networks.read();
    setProblem(path.error?.issues[0]?.message);
    if (!path.success || changed === undefined) return false;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    const order = { kind: 'prepare' as const, uuids: [...uuids], to, folder: path.data, repository };
    await call('vmware.move', { clusterId, order });
    return true;
  };
  const leftOut = vmware.vms.length - movable.rows.length;
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={words.action}
      size="medium"
      isDisabled={uuids.length === 0}
      submit={submit}
      close={close}
    >
      <div>
        <VmPicker label={words.vms} vms={movable} chosen={uuids} onChange={setUuids} />
        {leftOut === 0 ? null : <p className="mm-because">{words.leftOut(leftOut)}</p>}
      </div>
      <div className="mm-esxi-fields">
        <HostSelect label={words.host} value={to} hosts={hosts} onChange={setTo} />
        <HostSelect
          label={words.repository}
          value={repository}
          hosts={repositories}
          onChange={setRepository}
        />
      </div>
      <TextField
        label={words.folder}
        isRequired
        value={folder}
        problem={problem}
        help={words.folderHelp}
        onChange={(value) => {
          setFolder(value);
          setProblem(undefined);
        }}
      />
      <NetworkFields form={networks} isShared />
    </FormDialog>
  );
}
