import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { type BackupSite } from '../backupSite.ts';
import { texts } from '../texts/index.ts';
import { type Proposal, propose, type StoredVm } from './proposal.ts';
import { useTicks } from './Tick.tsx';
import { useSiteSettings } from './useSiteSettings.tsx';

const words = texts.recovery;

/** For an admin who has brought the VMs back one by one, or from a shell. Gone once this site has a job. */
export function LostSettingsPanel({ stored, ...site }: BackupSite & { stored: readonly StoredVm[] }) {
  const now = useNow();
  const [shown, setShown] = useState<Proposal | null>(null);
  if (site.backups.settings.jobs.length > 0) return null;
  const lost = stored.filter(({ origin }) => origin?.site !== site.clusterId);
  const proposal = propose({ stored, lost: lost.length > 0 ? lost : stored, present: [], now });
  const { backups, policy, notifications, name = '' } = proposal.site ?? {};
  if (!backups?.jobs.length && (lost.length === 0 || !(policy ?? notifications))) return null;
  const button = (
    <Button
      variant="secondary"
      size="sm"
      onClick={() => setShown(proposal)}
    >{`${words.onlySettings}…`}</Button>
  );
  return (
    <Panel title={words.settingsOf(name)} actions={button}>
      <p className="mm-dim">{words.settingsFound}</p>
      {shown === null ? null : <SettingsDialog {...site} proposal={shown} close={() => setShown(null)} />}
    </Panel>
  );
}

function SettingsDialog({
  proposal,
  close,
  ...site
}: BackupSite & { proposal: Proposal; close: () => void }) {
  const { fields, lacksSecrets, apply } = useSiteSettings(site, proposal, useTicks());
  return (
    <FormDialog
      title={words.settingsOf(proposal.site?.name ?? '')}
      action={words.onlySettings}
      submit={apply}
      close={close}
    >
      {fields}
      {lacksSecrets ? <Status tone="warning">{words.lacksSecrets}</Status> : null}
    </FormDialog>
  );
}
