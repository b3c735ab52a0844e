import { FormGroup } from '@patternfly/react-core';
import { useState } from 'react';
import { mostPerHost } from '../../../../contract/backups/backup.ts';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import type { ClusterBackups } from '../../../../health/site/backups.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';

const words = texts.perHost;

interface PerHostDialogProps {
  clusterId: string;
  backups: ClusterBackups;
  close: () => void;
}

/** How many VMs each host backs up at a time. */
export function PerHostDialog({ clusterId, backups: now, close }: PerHostDialogProps) {
  // Saved as a change of these settings, so that the host refuses if another admin has changed them since.
  const [backups] = useState(now);
  const set = useSettings(clusterId, backups);
  const [perHost, setPerHost] = useState(backups.settings.perHost);
  return (
    <FormDialog
      title={words.title}
      description={words.meaning}
      action={words.save}
      submit={async () => {
        await set((settings) => ({ ...settings, perHost }));
        return true;
      }}
      close={close}
    >
      <Checkbox
        label={words.automatic}
        isChecked={perHost === undefined}
        onChange={(isOn) => setPerHost(isOn ? undefined : backupDefaults.perHost.least)}
      />
      {perHost === undefined ? null : (
        <FormGroup label={words.number} role="group" fieldId="per-host">
          <NumberField label={words.number} value={perHost} min={1} max={mostPerHost} onChange={setPerHost} />
        </FormGroup>
      )}
    </FormDialog>
  );
}
