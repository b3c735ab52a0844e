import { useState } from 'react';
import { isActive } from '../../../contract/vm/vm.ts';
import { selectVmRows, vmRowsOf } from '../../../health/site/vms.ts';
import { ConfirmByTyping } from '../../components/dialogs/ConfirmByTyping.tsx';
import { type ClusterDialogProps } from '../../components/dialogs/dialogProps.ts';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts/index.ts';

const words = texts.fenceTest;

export function FenceTestDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const call = useCall();
  const rows = vmRowsOf(useConsole(selectVmRows), cluster.key);
  // Stay as the dialog was opened: the field would show another host than the selected one if that went down.
  const [members] = useState(() => cluster.view.members.filter((member) => member.online));
  const running = (name: string) =>
    rows.filter((row) => isActive(row.state) && row.runningOn.some((host) => host.name === name)).length;
  // Proposes the host that runs the fewest VMs.
  const [target, setTarget] = useState(
    members.toSorted((a, b) => running(a.name) - running(b.name))[0]?.name ?? '',
  );
  const test = async () => {
    const { operationId } = await call('deploy.fenceTest', { clusterId, target, confirm: target });
    navigate({ screen: 'activity', operationId });
  };
  return (
    <ConfirmByTyping
      title={words.title}
      expected={target}
      expectedIs={words.expected}
      action={words.action(target)}
      perform={test}
      close={close}
    >
      <p>
        {words.what} <strong>{words.reset}</strong> {words.why}
      </p>
      <SelectField
        label={words.host}
        value={target}
        options={members.map(({ name }) => [name, words.option(name, running(name))])}
        onChange={setTarget}
      />
      {running(target) === 0 ? null : (
        <p>
          <strong>{words.cutOff(target, running(target))}</strong>
        </p>
      )}
    </ConfirmByTyping>
  );
}
