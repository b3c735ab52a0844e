import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import { isUnplugged, type RepositoryView } from '../../../../contract/backups/backupStatus.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { isVaultPlace, storeKindOf, usbDisksOf, vaultNameOf } from '../../../../contract/backups/vault.ts';
import { type WatchedVault } from '../../../../contract/console-api/calls/vaultCalls.ts';
import { type Finding } from '../../../../contract/finding.ts';
import { problemsOf, selectProblems } from '../../../../health/problems/problems.ts';
import { type Repository } from '../../../../health/site/backups.ts';
import { selectClusters } from '../../../../health/site/clusters.ts';
import { dayMs } from '../../../../util/units.ts';
import { formatBytes } from '../../../../util/words.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { CellAction } from '../../../components/lists/CellAction.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status, type Tone } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { type BackupSite } from '../backupSite.ts';
import { RemoveRepositoryDialog } from '../place/RemoveRepositoryDialog.tsx';
import { SetUpAgainDialog } from '../place/SetUpAgainDialog.tsx';
import { texts } from '../texts/index.ts';
import { type Purpose } from './vaultForm.ts';
import { WatchDialog } from './WatchDialog.tsx';

const words = texts.vaults;
const { columns } = words;

interface VaultsPanelProps extends BackupSite {
  edit: (purpose: Purpose, repository?: Repository) => void;
}

/** Where the encrypted copies are, and whether they are safe from the hosts. */
export function VaultsPanel(props: VaultsPanelProps) {
  const { clusterId, backups, edit } = props;
  const all = useConsole((state) => state.watchedVaults) ?? [];
  const clusters = useConsole(selectClusters);
  const watches = all.filter((watch) => watch.clusterId === clusterId);
  const vaults = backups.repositories.filter(({ folder }) => isVaultPlace(folder));
  const dropped = [
    ...watches.filter(({ name }) => !vaults.some(({ folder }) => vaultNameOf(folder) === name)),
    ...all.filter((watch) => clusters.every(({ id }) => id !== watch.clusterId)),
  ];
  return (
    <Panel
      title={words.title}
      actions={
        <div className="mm-bar">
          <Button variant="secondary" size="sm" isDisabled={!backups.live} onClick={() => edit('open')}>
            {words.open}
          </Button>
          <Button
            variant="secondary"
            size="sm"
            isDisabled={!backups.live || vaults.length === backups.repositories.length}
            onClick={() => edit('new')}
          >
            {words.add}
          </Button>
        </div>
      }
    >
      {vaults.length === 0 ? (
        <p className="mm-dim">{words.why}</p>
      ) : (
        <DataTable
          label={words.title}
          columns={[
            columns.name,
            columns.state,
            columns.keeps,
            [columns.stored, 'figure'],
            [columns.actions, 'actions'],
          ]}
        >
          {vaults.map((repository) => (
            <VaultLine
              key={repository.name}
              {...props}
              repository={repository}
              watched={watches.find(({ name }) => name === vaultNameOf(repository.folder))}
            />
          ))}
        </DataTable>
      )}
      {dropped.map((watched) => (
        <div key={watched.clusterId + watched.name}>
          <Status tone="warning">{`${words.unknownToHosts}: ${watched.name}`}</Status>{' '}
          <Unwatch watched={watched} />
        </div>
      ))}
    </Panel>
  );
}

function VaultLine({
  cluster,
  clusterId,
  backups,
  edit,
  repository,
  watched,
}: VaultsPanelProps & { repository: Repository; watched: WatchedVault | undefined }) {
  const now = useNow();
  const [open, setOpen] = useState<'watch' | 'remove' | 'renew' | null>(null);
  const { name, vault, error, folder } = repository;
  const { jobs } = backups.settings;
  const troubles = problemsOf(useConsole(selectProblems), cluster.key)
    .map(({ finding }) => finding)
    .filter(({ id, subject }) => id.startsWith('vault-') && (subject === name || subject === watched?.name));
  const kind = vault && storeKindOf(vault.address);
  const canWatch = kind === 's3' && !cluster.viewFrom.embedded;
  const isUsed = jobs.some((job) => job.repository === name || job.from === name);
  const { tone, word } = stateOf(repository, troubles, now);
  const momentOf = (at: number | undefined) => (at === undefined ? undefined : momentWord(at, now));
  const facts = [
    ...(error === undefined || isUnplugged(repository) ? [] : [error.message, error.cause, error.remedy]),
    ...troubles.map(({ title, cause }) => cause ?? `${title}.`),
    vault?.mode === 'locked' &&
      troubles.length === 0 &&
      words.probed(momentOf(vault.probedAt), kind === 'machine'),
    vault !== undefined && words.checked(momentOf(vault.checkedAt)),
    !isUsed && vault?.mode !== 'read-only' && words.noJob,
    canWatch && watched === undefined && words.notWatched,
    watched?.checkedAt !== undefined && words.watched(momentWord(watched.checkedAt, now)),
  ];
  const action = (text: string, onClick: () => void) => (
    <CellAction text={text} label={words.of(text, name)} isDisabled={!backups.live} onClick={onClick} />
  );
  const dialog = { clusterId, backups, repository, close: () => setOpen(null) };
  return (
    <Tr>
      <Td dataLabel={columns.name} modifier="breakWord">
        {name}
        {vault === undefined ? null : <Place vault={vault} />}
      </Td>
      <Td dataLabel={columns.state}>
        <Status tone={tone}>{word}</Status>
        <div className="mm-because">{facts.filter(Boolean).join(' ')}</div>
      </Td>
      <Td dataLabel={columns.keeps}>
        {vault === undefined || vault.mode === 'read-only' ? '–' : words.keeps(vault.retention)}
      </Td>
      <Td dataLabel={columns.stored} className="mm-figure">
        {vault?.stored === undefined ? '–' : formatBytes(vault.stored)}
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        <div className="mm-cell-actions">
          {canWatch ? action(words.watch, () => setOpen('watch')) : null}
          {watched === undefined ? null : <Unwatch watched={watched} />}
          {kind === 'machine' ? action(texts.repositories.setUpAgain, () => setOpen('renew')) : null}
          {action(words.change, () => edit(vault === undefined ? 'open' : 'change', repository))}
          <CellAction
            text={texts.repositories.remove}
            label={texts.repositories.removeNamed(name)}
            isDanger
            isDisabled={!backups.live || isUsed}
            hint={isUsed ? texts.repositories.inUse : undefined}
            onClick={() => setOpen('remove')}
          />
        </div>
        {open === 'remove' ? <RemoveRepositoryDialog {...dialog} /> : null}
        {open === 'renew' ? <SetUpAgainDialog {...dialog} /> : null}
        {open === 'watch' && vault !== undefined ? (
          <WatchDialog
            {...dialog}
            name={vaultNameOf(folder)}
            vault={vault}
            watched={watched}
            copies={backups.copies.filter((copy) => copy.repository === name)}
            jobs={jobs.filter((job) =>
              jobs.some((copy) => copy.repository === name && [name, copy.from].includes(job.repository)),
            )}
          />
        ) : null}
      </Td>
    </Tr>
  );
}

/** Two weekly probes. */
const confirmedForMs = 14 * dayMs;

function stateOf(
  repository: Repository,
  troubles: readonly Finding[],
  now: number,
): { tone: Tone; word: string } {
  const { vault, error, through, unusableOn } = repository;
  if (isUnplugged(repository)) return { tone: 'off', word: words.unplugged };
  if (error !== undefined) return { tone: 'error', word: texts.repositories.unusable };
  if (vault?.isBypassed === true) return { tone: 'error', word: words.bypassed };
  if (troubles.some(({ severity }) => severity === 'error')) return { tone: 'error', word: words.atRisk };
  if (vault === undefined || through === null)
    return { tone: 'waiting', word: texts.repositories.notChecked };
  if (unusableOn.length > 0) return { tone: 'warning', word: texts.repositories.notOnAll };
  if (vault.mode === 'locked' && now - (vault.probedAt ?? 0) > confirmedForMs)
    return { tone: vault.probedAt === undefined ? 'waiting' : 'warning', word: words.unconfirmed };
  return { tone: vault.mode === 'unlocked' ? 'warning' : 'ok', word: words.modes[vault.mode] };
}

function Place({ vault: { address, disks = {}, disk } }: { vault: NonNullable<RepositoryView['vault']> }) {
  const now = useNow();
  const lines = usbDisksOf(address).map((uuid) =>
    words.disk(uuid, uuid === disk, disks[uuid] ? momentWord(disks[uuid], now) : undefined),
  );
  return (lines.length === 0 ? [shownPlace(address)] : lines).map((line) => (
    <div key={line} className="mm-dim">
      {line}
    </div>
  ));
}

function Unwatch({ watched: { clusterId, name } }: { watched: WatchedVault }) {
  const call = useCall();
  const { run, error } = useAction(() => call('vault.unwatch', { clusterId, name }));
  return (
    <>
      <CellAction text={words.unwatch} label={words.of(words.unwatch, name)} onClick={() => void run()} />
      {error === null ? null : <ErrorNotice error={error} />}
    </>
  );
}
