import { Button } from '@patternfly/react-core';
import { Table, Tbody, Td, Th, Thead, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import { encryptionText } from '../../../contract/backups/encryption.ts';
import { isMachinePlace, shownPlace } from '../../../contract/backups/machinePlace.ts';
import { isVaultPlace } from '../../../contract/backups/vault.ts';
import type { ClusterBackups, Repository } from '../../../health/site/backups.ts';
import { hourMs } from '../../../util/units.ts';
import { formatBytes } from '../../../util/words.ts';
import { formatPart } from '../../components/format.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { CellAction } from '../../components/lists/CellAction.tsx';
import { Meter } from '../../components/Meter.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { daysLeft } from './place/forecast.ts';
import { RemoveRepositoryDialog } from './place/RemoveRepositoryDialog.tsx';
import { RepositoryLimits } from './place/RepositoryLimits.tsx';
import { SetUpAgainDialog } from './place/SetUpAgainDialog.tsx';
import { UseChart } from './place/UseChart.tsx';
import { texts } from './texts/index.ts';

const words = texts.repositories;
const { columns } = words;

/** Without growth for so many days, we say so. Before, growth is only estimated. */
const stableDays = 8;

interface RepositoriesPanelProps {
  clusterId: string;
  backups: ClusterBackups;
  add: () => void;
}

/** Where restore points are stored, how much space is left there, and how long it will last. */
export function RepositoriesPanel({ clusterId, backups, add }: RepositoriesPanelProps) {
  const [removed, setRemoved] = useState<Repository | null>(null);
  const [renewed, setRenewed] = useState<Repository | null>(null);
  const now = useNow(hourMs);
  const used = new Set(backups.settings.jobs.flatMap(({ repository, from }) => [repository, from]));
  return (
    <Panel
      title={words.title}
      actions={
        <Button variant="secondary" size="sm" isDisabled={!backups.live} onClick={add}>
          {words.add}
        </Button>
      }
    >
      <Table aria-label={words.table} variant="compact">
        <Thead>
          <Tr>
            <Th>{columns.name}</Th>
            <Th>{columns.state}</Th>
            <Th>{columns.space}</Th>
            <Th screenReaderText={columns.actions} />
          </Tr>
        </Thead>
        {backups.repositories
          .filter(({ folder }) => !isVaultPlace(folder))
          .map((repository) => (
            <Tbody key={repository.name}>
              <Tr className="mm-repository">
                <Td dataLabel={columns.name}>{repository.name}</Td>
                <Td dataLabel={columns.state}>
                  <State repository={repository} />
                </Td>
                <Td dataLabel={columns.space}>
                  <Space repository={repository} />
                </Td>
                <Td dataLabel={columns.actions}>
                  <div className="mm-cell-actions mm-wrapping">
                    {isMachinePlace(repository.folder) ? (
                      <CellAction
                        text={words.setUpAgain}
                        label={words.setUpAgainNamed(repository.name)}
                        isDisabled={!backups.live}
                        onClick={() => setRenewed(repository)}
                      />
                    ) : null}
                    <RepositoryLimits clusterId={clusterId} backups={backups} repository={repository} />
                    <CellAction
                      text={words.remove}
                      label={words.removeNamed(repository.name)}
                      isDanger
                      isDisabled={!backups.live || used.has(repository.name)}
                      hint={used.has(repository.name) ? words.inUse : undefined}
                      onClick={() => setRemoved(repository)}
                    />
                  </div>
                </Td>
              </Tr>
              <Tr className="mm-repository-more">
                <Td dataLabel={columns.place} colSpan={4}>
                  <div className="mm-code mm-place">
                    {partsOf(shownPlace(repository.folder)).map((part, index) => (
                      <span key={`${index} ${part}`}>{part}</span>
                    ))}
                  </div>
                  <div className="mm-because">{factsOf(repository, now).join(' ')}</div>
                  <UseChart repository={repository} />
                </Td>
              </Tr>
            </Tbody>
          ))}
      </Table>
      {removed === null ? null : (
        <RemoveRepositoryDialog
          clusterId={clusterId}
          backups={backups}
          repository={removed}
          close={() => setRemoved(null)}
        />
      )}
      {renewed === null ? null : (
        <SetUpAgainDialog
          clusterId={clusterId}
          backups={backups}
          repository={renewed}
          close={() => setRenewed(null)}
        />
      )}
    </Panel>
  );
}

/** Splits a path into its folders, so that a long path wraps between them. */
const partsOf = (place: string): string[] => place.split(/(?<=[^/]\/)/);

function State({ repository: { through, unusableOn, error } }: { repository: Repository }) {
  if (through !== null) {
    if (error !== undefined) return <Status tone="error">{words.unwritable}</Status>;
    return unusableOn.length === 0 ? (
      <Status tone="ok">{words.good}</Status>
    ) : (
      <Status tone="warning">{words.notOnAll}</Status>
    );
  }
  return error === undefined ? (
    <Status tone="waiting">{words.notChecked}</Status>
  ) : (
    <Status tone="error">{words.unusable}</Status>
  );
}

function Space({ repository: { name, size, free } }: { repository: Repository }) {
  if (size === undefined || free === undefined) return <span className="mm-dim">–</span>;
  return (
    <Meter
      value={(100 * (size - free)) / size}
      label={words.used(name)}
      text={words.free(formatPart(free, size))}
    />
  );
}

/** Facts about a repository, one sentence each. */
function factsOf(repository: Repository, now: number): string[] {
  const {
    through,
    unusableOn,
    error,
    clones,
    encryption,
    holder,
    perDay = 0,
    toCome = 0,
    free = 0,
    use = [],
  } = repository;
  // Only a repository on a disk has a holder.
  const held = holder === undefined ? [] : [holder === null ? words.heldByNone : words.heldBy(holder)];
  if (through === null || error !== undefined)
    return [...held, error?.message ?? '', error?.remedy ?? ''].filter(Boolean);
  return [
    ...held,
    ...(unusableOn.length === 0 ? [] : [words.missingOn(unusableOn)]),
    clones === true ? words.complete : words.chained,
    ...(perDay > 0 ? [words.growth(formatBytes(perDay), daysLeft(repository), now)] : []),
    ...(perDay > 0 && toCome > 0 ? [words.toCome(formatBytes(toCome), toCome < free)] : []),
    ...(perDay === 0 && use.length >= stableDays ? [words.stable] : []),
    ...(encryption === undefined ? [] : [encryptionText(encryption)]),
  ];
}
