import { useMemo, useState } from 'react';
import type { ClusterVmware } from '../../../../health/site/vmware.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { type ClusterDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { navigate } from '../../../routes/useRoute.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { VmPicker } from '../../vm-picker/VmPicker.tsx';
import { prepare as words } from '../texts/moves.ts';
import { KvmTargetFields, useKvmTarget } from './KvmTargetFields.tsx';
import { listed, whyNotMovable } from './movable.ts';

interface MoveDialogProps extends ClusterDialogProps {
  vmware: ClusterVmware;
  /** UUIDs that are selected at first. */
  first: readonly string[];
}

/** Begins to copy VMs to KVM. The list of moves shows how it goes on. */
export function MoveDialog({ cluster, clusterId, vmware, first, close }: MoveDialogProps) {
  const call = useCall();
  const hosts = cluster.hosts.filter(({ host }) => host?.freshness === 'live').map(({ name }) => name);
  const [uuids, setUuids] = useState(first);
  const form = useKvmTarget({ cluster, clusterId, vmware, uuids, hosts });
  const movable = useMemo(() => {
    const rows = vmware.vms.filter((vm) => whyNotMovable(vm, vmware.moves) === undefined).map(listed);
    const names = new Map(vmware.vms.map(({ uuid, name }) => [uuid, name]));
    const nameOf = (uuid: string): string => names.get(uuid) ?? uuid;
    return { rows, byUuid: new Map(rows.map((row) => [row.uuid, row])), nameOf };
  }, [vmware]);
  if (form.repository === undefined) {
    const toBackups = () =>
      Promise.resolve(navigate({ screen: 'cluster', key: cluster.key, tab: 'backups' }));
    return (
      <ActionDialog title={words.title} action={words.toBackups} perform={toBackups} close={close}>
        <p>{words.noRepository}</p>
      </ActionDialog>
    );
  }
  const submit = async (): Promise<boolean> => {
    const target = await form.submit();
    if (target === undefined) return false;
    await call('vmware.move', { clusterId, order: { kind: 'prepare', uuids: [...uuids], ...target } });
    navigate({ screen: 'cluster', key: cluster.key, tab: 'vmware' });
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
      <KvmTargetFields form={form} words={words} />
    </FormDialog>
  );
}
