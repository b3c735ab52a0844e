import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { parseDiskPlace } from '../../../contract/backups/backupDisk.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { FirstJobFields } from './jobs/FirstJobFields.tsx';
import { PlaceNotices } from './PlaceNotices.tsx';
import { PlaceFields } from './place/PlaceFields.tsx';
import { texts } from './texts/index.ts';
import { type Installation, type RepositorySite, useNewRepository } from './useNewRepository.ts';
import { VaultDialog } from './vaults/VaultDialog.tsx';

const words = texts.newRepository;

type RepositoryDialogProps = RepositorySite & { close: () => void };
type ToVault = (clusterId: string) => void;

/**
 * Creates a repository. The first repository comes with its first job, so one dialog is enough to set up
 * backups. A recovery on a new host may open a vault instead.
 */
export function RepositoryDialog(props: RepositoryDialogProps) {
  const { backups, install, close } = props;
  const [vaultOn, setVaultOn] = useState<string>();
  if (vaultOn === undefined) return <RepositoryForm {...props} toVault={setVaultOn} />;
  const done = () => {
    install?.done(vaultOn);
    close();
  };
  const { settings } = backups;
  return (
    <VaultDialog clusterId={vaultOn} settings={settings} purpose="open" isEmbedded={false} close={done} />
  );
}

function RepositoryForm({ toVault, close, ...site }: RepositoryDialogProps & { toVault: ToVault }) {
  const { cluster, backups, isRecovery = false, install, vms } = site;
  const { repositories } = backups.settings;
  const form = useNewRepository(site);
  const { isFirst, isShared, place, job, problems } = form;
  const { title, description } = headingOf(purposeOf(isRecovery, isFirst, isShared), install);
  return (
    <FormDialog
      title={title}
      description={description}
      action={place.review?.hasFlaws ? words.anyway : title}
      size="medium"
      submit={form.submit}
      isDisabled={install?.isChecking === true}
      {...(install?.notice
        ? { notice: { label: texts.singleHost.installation, content: install.notice } }
        : {})}
      close={close}
    >
      <PlaceFields
        clusterId={cluster?.id ?? ''}
        hostId={install?.hostId ?? cluster?.viewFrom.id ?? ''}
        isRecovery={isRecovery}
        isShared={isShared}
        takenDisks={repositories.flatMap(({ folder }) => parseDiskPlace(folder) ?? [])}
        form={place.form}
        problems={problems}
        isEmbedded={form.isEmbedded}
        change={form.changePlace}
      />
      {isRecovery && install !== undefined ? <VaultOffer install={install} toVault={toVault} /> : null}
      <PlaceNotices place={place} />
      {job === undefined ? null : <FirstJobFields {...job} vms={vms} knowsVms={install === undefined} />}
      {isFirst && repositories.length === 0 ? null : (
        <TextField
          label={words.name}
          isRequired
          value={form.name}
          problem={problems.name}
          onChange={form.rename}
        />
      )}
    </FormDialog>
  );
}

function purposeOf(isRecovery: boolean, isFirst: boolean, isShared: boolean) {
  if (isRecovery) return { title: texts.singleHost.restore, what: words.recoveryWhat };
  if (!isFirst) return { title: words.another, what: words.anotherWhat };
  return { title: words.first, what: isShared ? words.firstWhat : words.firstAlone };
}

/** An installation has a title of its own, and reports its steps in place of the description. */
function headingOf({ title, what }: ReturnType<typeof purposeOf>, install: Installation | undefined) {
  if (install === undefined) return { title, description: what };
  const description = <span role="status">{install.step ?? `${what} ${install.what}`}</span>;
  return { title: install.title, description };
}

/** Installs Minime without a repository, for an admin whose restore points are in a vault. */
function VaultOffer({ install, toVault }: { install: Installation; toVault: ToVault }) {
  const { run, pending, error } = useAction(async () => {
    if (await install.confirm()) toVault(await install.run());
  });
  return (
    <div>
      <Button variant="link" isInline isDisabled={install.isChecking || pending} onClick={() => void run()}>
        {texts.vaults.afterInstalling}
      </Button>
      {error === null ? null : <ErrorNotice error={error} />}
    </div>
  );
}
