import { Checkbox, FormGroup } from '@patternfly/react-core';
import { useState } from 'react';
import { backupDefaults } from '../../../../contract/backups/defaults.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import type { OfRepositoryProps } from './RemoveRepositoryDialog.tsx';

const words = texts.limits;

/** A button that opens the limits of a repository. */
export function RepositoryLimits(props: Omit<OfRepositoryProps, 'close'>) {
  return (
    <DialogButton
      text={words.open}
      variant="link"
      isInline
      isDisabled={!props.backups.live}
      aria-label={words.ofRepository(props.repository.name)}
    >
      {(close) => <LimitsDialog {...props} close={close} />}
    </DialogButton>
  );
}

function LimitsDialog({ clusterId, backups: now, repository: { name }, close }: OfRepositoryProps) {
  // Saved as a change of these settings, so that the host refuses if another admin has changed them since.
  const [backups] = useState(now);
  const set = useSettings(clusterId, backups);
  const before = backups.settings.repositories.find((each) => each.name === name);
  const [atOnce, setAtOnce] = useState(before?.atOnce ?? backupDefaults.maxConcurrent);
  const [limit, setLimit] = useState(before?.limit ?? 0);
  const [compress, setCompress] = useState(before?.compress ?? true);
  return (
    <FormDialog
      title={words.ofRepository(name)}
      description={words.meaning}
      action={words.save}
      submit={async () => {
        await set((settings) => ({
          ...settings,
          repositories: settings.repositories.map((each) =>
            each.name === name ? { ...each, atOnce, limit, compress: compress ? undefined : false } : each,
          ),
        }));
        return true;
      }}
      close={close}
    >
      <FormGroup label={words.atOnce} role="group" fieldId="at-once">
        <NumberField label={words.atOnce} value={atOnce} min={1} max={100} onChange={setAtOnce} />
      </FormGroup>
      <FormGroup label={words.together} role="group" fieldId="together">
        <NumberField
          label={words.together}
          unit={words.unit}
          value={limit}
          min={0}
          max={100_000}
          onChange={setLimit}
        />
      </FormGroup>
      <Checkbox
        id="compress"
        label={words.compress}
        description={words.compressMeaning}
        isChecked={compress}
        onChange={(_event, isChecked) => setCompress(isChecked)}
      />
    </FormDialog>
  );
}
