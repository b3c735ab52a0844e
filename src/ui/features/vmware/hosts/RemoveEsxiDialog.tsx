import { List, ListItem } from '@patternfly/react-core';
import { useState } from 'react';
import { countedVms } from '../../../../health/site/vmCounts.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { type VmwareHostDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { remove, removeWorkstation } from '../texts/hosts.ts';

/** Undoes what adding the host has done. */
export function RemoveEsxiDialog({ clusterId, host, close }: VmwareHostDialogProps) {
  const call = useCall();
  const [force, setForce] = useState(false);
  const [hasFailed, setFailed] = useState(false);
  const { name, live, state, known } = host;
  const words = known.workstation === undefined ? remove : removeWorkstation(known.workstation.user);
  const perform = () =>
    call('vmware.remove', { clusterId, name, force }).catch((error: unknown) => {
      setFailed(true);
      throw error;
    });
  return (
    <ActionDialog
      title={words.title(name)}
      action={force ? words.forget : words.action}
      isDanger
      perform={perform}
      close={close}
    >
      <List>
        {words.steps.map((step) => (
          <ListItem key={step}>{step}</ListItem>
        ))}
      </List>
      {state === undefined ? null : <p>{words.stays(countedVms(state.vms).length)}</p>}
      {live && !hasFailed && !force ? null : (
        <Checkbox
          label={words.force}
          description={words.forceMeaning}
          isChecked={force}
          onChange={setForce}
        />
      )}
    </ActionDialog>
  );
}
