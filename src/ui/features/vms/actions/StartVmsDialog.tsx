import type { StartChoice } from '../../../../contract/vm/vmStart.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { ChooseHostDialog } from '../../host-choice/ChooseHostDialog.tsx';
import { Refusals } from '../../host-choice/Refusals.tsx';
import { addressOf, type Target, type TargetsDialogProps } from '../../host-choice/target.ts';
import { texts } from '../texts/actions.ts';

const words = texts.startVms;

/** Starts several VMs that are off: each on the host that the planner finds for it, or all on one host. */
export function StartVmsDialog({ clusterId, vms, close }: TargetsDialogProps) {
  const call = useCall();
  const perform = ({ starts }: StartChoice) => {
    const placed = vms.flatMap((vm) => {
      const to = starts.find(({ uuid }) => uuid === vm.uuid)?.host;
      return to === undefined ? [] : [{ ...vm, to }];
    });
    return call('vm.startOn', { clusterId, vms: placed });
  };
  return (
    <ChooseHostDialog
      title={words.title(vms.length)}
      description={words.meaning}
      label={texts.start.on}
      action={texts.start.action}
      ask={async () => (await call('vm.startChoices', { clusterId, vms: vms.map(addressOf) })).choices}
      textOf={(choice) => <Preview vms={vms} choice={choice} />}
      isAble={({ starts }) => starts.length > 0}
      best={([planned]) => (planned === undefined || planned.starts.length === 0 ? undefined : planned)}
      perform={perform}
      close={close}
    />
  );
}

/** Which VMs start on which host, and which do not start. */
function Preview({
  vms,
  choice: { host, starts, refused },
}: {
  vms: readonly Target[];
  choice: StartChoice;
}) {
  const hosts = [...new Set(starts.map((one) => one.host))].sort();
  const startingOn = (to: string) =>
    vms.filter(({ uuid }) => starts.some((one) => one.uuid === uuid && one.host === to));
  return (
    <>
      {host === null
        ? hosts.map((to) => (
            <div key={to}>
              {words.onHost(
                to,
                startingOn(to).map(({ name }) => name),
              )}
            </div>
          ))
        : words.takes(starts.length, vms.length)}
      <Refusals vms={vms} refused={refused} textOf={words.refusal} />
    </>
  );
}
