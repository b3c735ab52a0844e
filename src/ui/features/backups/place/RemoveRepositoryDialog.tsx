import { useState } from 'react';
import { isDiskPlace } from '../../../../contract/backups/backupDisk.ts';
import { parseMachinePlace, shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace, vaultNameOf } from '../../../../contract/backups/vault.ts';
import type { ClusterBackups, Repository } from '../../../../health/site/backups.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';

const words = texts.removal;

export interface OfRepositoryProps {
  clusterId: string;
  backups: ClusterBackups;
  repository: Repository;
  close: () => void;
}

export function RemoveRepositoryDialog({ clusterId, backups, repository, close }: OfRepositoryProps) {
  const call = useCall();
  const set = useSettings(clusterId, backups);
  const { name, folder } = repository;
  const address = repository.vault?.address ?? folder;
  const machine = parseMachinePlace(address)?.machine;
  const [leaves, setLeaves] = useState(machine !== undefined);
  return (
    <ActionDialog
      title={words.title(name)}
      action={words.action}
      isDanger
      perform={async () => {
        if (leaves) await call('backups.leaveMachine', { clusterId, folder: address });
        if (isVaultPlace(folder))
          return void (await call('vault.remove', { clusterId, name: vaultNameOf(folder) }));
        if (isDiskPlace(folder)) await call('backups.leaveDisk', { clusterId, folder });
        await set((settings) => ({
          ...settings,
          repositories: settings.repositories.filter((each) => each.name !== name),
        }));
      }}
      close={close}
    >
      <p>{isVaultPlace(folder) ? texts.vaults.removal : words.meaning(shownPlace(folder))}</p>
      {machine === undefined ? null : (
        <Checkbox
          label={words.removeKey(machine)}
          description={words.removeKeyMeaning}
          isChecked={leaves}
          onChange={setLeaves}
        />
      )}
    </ActionDialog>
  );
}
