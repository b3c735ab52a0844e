import { parseMachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { vaultNameOf } from '../../../../contract/backups/vault.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import type { OfRepositoryProps } from './RemoveRepositoryDialog.tsx';

const words = texts.renewal;

/**
 * Renews what Minime has installed on a machine outside the cluster, after an update or if that machine was
 * reinstalled.
 */
export function SetUpAgainDialog({ clusterId, backups, repository, close }: OfRepositoryProps) {
  const call = useCall();
  const set = useSettings(clusterId, backups);
  const { vault } = repository;
  const place = parseMachinePlace(vault?.address ?? repository.folder);
  if (place === undefined) return null;
  const { machine: address, port, user, folder } = place;
  return (
    <ActionDialog
      title={words.title(repository.name)}
      action={words.action}
      perform={async () => {
        const machine = { address, port, user };
        const made = await call('backups.prepareMachine', {
          clusterId,
          machine,
          folder,
          isVault: vault && true,
        });
        if (vault !== undefined)
          return void (await call('vault.set', {
            clusterId,
            name: vaultNameOf(repository.folder),
            store: { address: made.folder },
            save: true,
          }));
        if (made.folder === repository.folder) return;
        await set((settings) => ({
          ...settings,
          repositories: settings.repositories.map((each) =>
            each.name === repository.name ? { ...each, ...made } : each,
          ),
        }));
      }}
      close={close}
    >
      <p>{words.meaning(address)}</p>
    </ActionDialog>
  );
}
