import { useState } from 'react';
import { folderSchema } from '../../../../contract/backups/backup.ts';
import { isVaultPlace } from '../../../../contract/backups/vault.ts';
import type { KvmFallback } from '../../../../contract/vmware/vmwareSettings.ts';
import { selectBackups } from '../../../../health/site/backups.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { ClusterVmware } from '../../../../health/site/vmware.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { useVmFolder } from '../../kvm-place/useVmFolder.ts';
import { prepare } from '../texts/moves.ts';

interface KvmTargetOptions {
  cluster: Cluster;
  clusterId: string;
  vmware: ClusterVmware;
  uuids: readonly string[];
  /** The Linux hosts to choose from. */
  hosts: string[];
  saved?: KvmFallback | undefined;
}

/** Where these VMs go on KVM, while the admin edits it. `repository` is undefined if the cluster has none. */
export function useKvmTarget({ cluster, clusterId, vmware, uuids, hosts, saved }: KvmTargetOptions) {
  const call = useCall();
  const backups = useConsole((state) => selectBackups(state)[cluster.key]);
  const known = backups?.settings.repositories ?? [];
  const repositories = known.flatMap((each) => (isVaultPlace(each.folder) ? [] : each.name));
  const [to, setTo] = useState(saved?.to ?? vmware.keeper?.name ?? hosts[0] ?? '');
  const [chosenRepository, setRepository] = useState(saved?.repository);
  const [typedFolder, typeFolder] = useState(saved?.folder);
  const [problem, setProblem] = useState<string>();
  const usualFolder = useVmFolder(cluster, to);
  const folder = typedFolder ?? usualFolder;
  const rows = (backups?.rows ?? []).filter(
    (row) => uuids.includes(row.uuid) && repositories.includes(row.repository),
  );
  // Where their backups are already, only the changes need to be copied.
  const repository = chosenRepository ?? rows[0]?.repository ?? repositories[0];
  const groups = vmware.vms.flatMap(({ uuid, networks }) => (uuids.includes(uuid) ? networks : []));
  const networks = useNetworks(groups, vmware.settings.networks, true);
  const setFolder = (value: string): void => {
    typeFolder(value);
    setProblem(undefined);
  };
  /** Saves the networks, which belong to the whole cluster. Undefined if a field is wrong. */
  const submit = async (): Promise<KvmFallback | undefined> => {
    const path = folderSchema.safeParse(folder);
    const changed = networks.read();
    setProblem(path.error?.issues[0]?.message);
    if (!path.success || changed === undefined || repository === undefined) return undefined;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    return { to, folder: path.data, repository };
  };
  return {
    on: { clusterId, node: to },
    needed: vmware.vms.reduce((sum, { uuid, size }) => sum + (uuids.includes(uuid) ? size : 0), 0),
    ...{ hosts, to, setTo, repositories, repository, setRepository },
    ...{ folder, problem, setFolder, networks, rows, submit },
  };
}

interface KvmTargetFieldsProps {
  form: ReturnType<typeof useKvmTarget>;
  words: Record<'repository' | 'folder' | 'folderHelp', string>;
}

export function KvmTargetFields({ form, words }: KvmTargetFieldsProps) {
  return (
    <>
      <div className="mm-esxi-fields">
        <HostSelect label={prepare.host} value={form.to} hosts={form.hosts} onChange={form.setTo} />
        <HostSelect
          label={words.repository}
          value={form.repository ?? ''}
          hosts={form.repositories}
          onChange={form.setRepository}
        />
      </div>
      <FolderField
        on={form.on}
        needed={form.needed}
        label={words.folder}
        isRequired
        value={form.folder}
        problem={form.problem}
        help={words.folderHelp}
        onChange={form.setFolder}
      />
      <NetworkFields on={form.on} form={form.networks} isShared />
    </>
  );
}
