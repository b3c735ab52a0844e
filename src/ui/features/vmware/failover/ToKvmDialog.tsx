import { Checkbox } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { folderSchema } from '../../../../contract/backups/backup.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { formatSpan } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectBackups } from '../../../store/selectors/backups.ts';
import type { Cluster } from '../../../store/selectors/clusters.ts';
import type { ClusterVmware, EsxiVm } from '../../../store/selectors/vmware.ts';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { useVmFolder } from '../../kvm-place/useVmFolder.ts';
import { toKvm as words } from '../texts/failover.ts';
import { prepare } from '../texts/moves.ts';

interface ToKvmDialogProps {
  cluster: Cluster;
  clusterId: string;
  vmware: ClusterVmware;
  vm: EsxiVm;
  close: () => void;
}

/** Lets a VM start on KVM if no ESXi host can take it, and says what it would lose. */
export function ToKvmDialog({ cluster, clusterId, vmware, vm, close }: ToKvmDialogProps) {
  const call = useCall();
  const id = useId();
  const now = useNow();
  const saved = vmware.settings.toKvm?.[vm.uuid];
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  const repositories = (backups?.settings.repositories ?? []).map(({ name }) => name);
  const rows = (backups?.rows ?? []).filter(({ uuid }) => uuid === vm.uuid);
  const hosts = cluster.hosts.map(({ name }) => name);
  const [isOn, setOn] = useState(true);
  const [to, setTo] = useState(saved?.to ?? vmware.keeper?.name ?? hosts[0] ?? '');
  const [chosenRepository, setRepository] = useState(saved?.repository);
  const [typedFolder, setFolder] = useState(saved?.folder);
  const [problem, setProblem] = useState<string>();
  const usualFolder = useVmFolder(cluster, to);
  const folder = typedFolder ?? usualFolder;
  const repository = chosenRepository ?? rows[0]?.repository ?? repositories[0];
  const networks = useNetworks(vm.networks, vmware.settings.networks, true);
  const times = rows.flatMap(({ repository: where, last }) =>
    where === repository && last !== undefined && last.leftOut === undefined ? last.at : [],
  );
  const kept = saved?.repository === repository ? vmware.points[vm.uuid] : undefined;
  const at = kept ?? (times.length === 0 ? undefined : Math.max(...times));
  const submit = async (): Promise<boolean> => {
    const order = { clusterId, uuids: [vm.uuid] };
    if (!isOn || repository === undefined) {
      await call('vmware.toKvm', { ...order, target: null });
      return true;
    }
    const path = folderSchema.safeParse(folder);
    const changed = networks.read();
    setProblem(path.error?.issues[0]?.message);
    if (!path.success || changed === undefined) return false;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    await call('vmware.toKvm', { ...order, target: { to, folder: path.data, repository } });
    return true;
  };
  return (
    <FormDialog
      title={words.title(vm.name)}
      action={words.save}
      size="medium"
      isDisabled={saved === undefined && (!isOn || repository === undefined)}
      submit={submit}
      close={close}
    >
      <Checkbox
        id={id}
        label={words.choice}
        description={words.meaning(vm.host.name, vm.host.known.board !== undefined)}
        isChecked={isOn}
        onChange={(_event, on) => setOn(on)}
      />
      {!isOn ? null : repository === undefined ? (
        <Status tone="warning">{words.noRepository}</Status>
      ) : (
        <>
          <Status tone="warning">
            {at === undefined ? words.noPoint(repository) : words.loss(formatSpan(Math.max(0, now - at)))}
          </Status>
          <div className="mm-esxi-fields">
            <HostSelect label={prepare.host} value={to} hosts={hosts} onChange={setTo} />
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
        </>
      )}
    </FormDialog>
  );
}
