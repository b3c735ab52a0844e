import { Checkbox } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { folderSchema } from '../../../../contract/folder.ts';
import {
  lossOfReplica,
  noReplicas,
  shortestVmwareIntervalS,
  type VmwareWish,
} from '../../../../contract/vm/replicas.ts';
import { siteHostOf } from '../../../../health/site/vmware.ts';
import { whyNoPeer } from '../../../../planner/vmware/replicaPeers.ts';
import { type VmwareVmDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { useVmFolder } from '../../kvm-place/useVmFolder.ts';
import { texts } from '../../replicas/texts.ts';
import { useReplicas } from '../../replicas/useReplicas.ts';
import { useWishFields } from '../../replicas/useWishFields.tsx';
import { toKvm, replica as words } from '../texts/failover.ts';

/** Gives a VM on a local datastore a replica, on another ESXi host or on a Linux host. */
export function ReplicaDialog({ cluster, clusterId, vmware, vm, close }: VmwareVmDialogProps) {
  const [call, id] = [useCall(), useId()];
  const sections = useReplicas(cluster.key);
  const settings = sections[0]?.settings ?? noReplicas;
  const before = settings.vmware?.[vm.uuid];
  const [all, linux] = [vmware.hosts.map(siteHostOf), cluster.hosts.map(({ name }) => name)];
  const esxi = all.flatMap((host) =>
    host.name !== vm.host.name && whyNoPeer(vm, host, all) === undefined ? host.name : [],
  );
  const { wish, peer, limit, fields } = useWishFields({
    before,
    limit: settings.limit,
    shortestS: shortestVmwareIntervalS,
    hosts: [...esxi, ...linux],
    anyHost: esxi.length > 0 ? words.anyPeer : undefined,
  });
  const [isOn, setOn] = useState(true);
  const [typedFolder, setFolder] = useState(before?.folder);
  const usualFolder = useVmFolder(cluster, peer);
  const networks = useNetworks(vm.networks, vmware.settings.networks, true);
  const folder = linux.includes(peer) ? folderSchema.safeParse(typedFolder ?? usualFolder) : undefined;
  const set = async (wanted: VmwareWish | null): Promise<boolean> => {
    await call('replica.set', {
      clusterId,
      node: (vmware.keeper ?? vmware.from).name,
      vms: {},
      vmware: { [vm.uuid]: wanted },
      ...(wanted && { limit }),
    });
    return true;
  };
  const submit = async (): Promise<boolean> => {
    if (!isOn) return await set(null);
    const changed = folder === undefined ? {} : networks.read();
    if (wish === undefined || changed === undefined || folder?.success === false) return false;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    return await set({ ...wish, name: vm.name, folder: folder?.data });
  };
  return (
    <FormDialog
      title={texts.set.title([vm.name])}
      description={`${texts.set.meaning} ${words.meaning(vm.host.name, vm.host.known.board !== undefined)}`}
      action={!isOn ? texts.end.action : before === undefined ? texts.set.action : texts.set.save}
      size="medium"
      submit={submit}
      close={close}
    >
      {before && (
        <Checkbox id={id} label={words.keep} isChecked={isOn} onChange={(_event, on) => setOn(on)} />
      )}
      {isOn ? (
        <div className="mm-esxi-fields">{fields}</div>
      ) : (
        <Status tone="warning">{lossOfReplica(vm, sections)}</Status>
      )}
      {isOn && vm.findings.some((finding) => finding.id === 'vmware-vm-untracked') ? (
        <Status tone="warning">{words.untracked}</Status>
      ) : null}
      {isOn && folder !== undefined ? (
        <>
          <FolderField
            on={{ clusterId, node: peer }}
            needed={vm.size}
            label={toKvm.folder}
            isRequired
            value={typedFolder ?? usualFolder}
            problem={folder.error?.issues[0]?.message}
            help={words.onKvm}
            onChange={setFolder}
          />
          <NetworkFields on={{ clusterId, node: peer }} form={networks} isShared />
        </>
      ) : null}
    </FormDialog>
  );
}
