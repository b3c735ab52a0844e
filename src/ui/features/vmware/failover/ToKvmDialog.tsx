import { useState } from 'react';
import { type VmwareVmDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { formatSpan } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { KvmTargetFields, useKvmTarget } from '../moves/KvmTargetFields.tsx';
import { toKvm as words } from '../texts/failover.ts';

/** Lets a VM start on KVM if no ESXi host can take it, and says what it would lose. */
export function ToKvmDialog({ cluster, clusterId, vmware, vm, close }: VmwareVmDialogProps) {
  const call = useCall();
  const now = useNow();
  const saved = vmware.settings.toKvm?.[vm.uuid];
  const hosts = cluster.hosts.map(({ name }) => name);
  const [isOn, setOn] = useState(true);
  const uuids = [vm.uuid];
  const form = useKvmTarget({ cluster, clusterId, vmware, uuids, hosts, saved });
  const { repository, rows } = form;
  const times = rows.flatMap(({ repository: where, last }) =>
    where === repository && last !== undefined && last.leftOut === undefined ? last.at : [],
  );
  const kept = saved?.repository === repository ? vmware.points[vm.uuid] : undefined;
  const at = kept ?? (times.length === 0 ? undefined : Math.max(...times));
  const submit = async (): Promise<boolean> => {
    const target = isOn && repository !== undefined ? await form.submit() : null;
    if (target === undefined) return false;
    await call('vmware.toKvm', { clusterId, uuids, target });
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
        label={words.choice}
        description={words.meaning(vm.host.name, vm.host.known.board !== undefined)}
        isChecked={isOn}
        onChange={setOn}
      />
      {!isOn ? null : repository === undefined ? (
        <Status tone="warning">{words.noRepository}</Status>
      ) : (
        <>
          <Status tone="warning">
            {at === undefined ? words.noPoint(repository) : words.loss(formatSpan(Math.max(0, now - at)))}
          </Status>
          <KvmTargetFields form={form} words={words} />
        </>
      )}
    </FormDialog>
  );
}
