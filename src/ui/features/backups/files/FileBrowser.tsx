import { Breadcrumb, BreadcrumbItem, Bullseye, Button, ModalFooter, Spinner } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { FilePlace, Volume } from '../../../../contract/backups/pointFiles.ts';
import { formatBytes } from '../../../../util/words.ts';
import { DialogBody } from '../../../components/dialogs/DialogBody.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Nothing } from '../../../components/layout/Nothing.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { isEnded } from '../../operations/progress.ts';
import { texts } from '../texts/index.ts';
import { DownloadState } from './DownloadState.tsx';
import { FolderTable } from './FolderTable.tsx';
import { shownName, volumeWord } from './fileWords.ts';
import { useListing } from './usePointFiles.ts';
import { WhyUnreadable } from './WhyUnreadable.tsx';

const words = texts.files;

interface FileBrowserProps {
  /** Id of the open restore point. */
  id: string;
  volumes: readonly Volume[];
  /** Opens the restore point again. */
  again: () => void;
  restore: () => void;
  close: () => void;
}

/**
 * Browses the file systems of an open restore point. Only one download runs at a time; until it ends, the
 * admin cannot open another folder.
 */
export function FileBrowser({ id, volumes, again, restore, close }: FileBrowserProps) {
  const call = useCall();
  const [only, ...others] = volumes;
  const [place, setPlace] = useState<FilePlace | null>(
    only?.canOpen === true && others.length === 0 ? { volume: only.name, folders: [] } : null,
  );
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const [operationId, setOperationId] = useState<string | null>(null);
  const operation = useConsole((state) => state.operations.find((each) => each.id === operationId));
  const isDownloading = operation !== undefined && !isEnded(operation);
  const go = (to: FilePlace | null) => {
    setPlace(to);
    setChosen(new Set());
  };
  const download = useAction(async () => {
    if (place === null) return;
    const started = await call('files.download', { id, ...place, names: [...chosen] });
    setOperationId(started.operationId);
  });
  return (
    <>
      <DialogBody>
        <div className="mm-stack">
          {place === null ? (
            <VolumesTable volumes={volumes} open={(volume) => go({ volume, folders: [] })} />
          ) : (
            <>
              <FolderPath volumes={volumes} place={place} isDisabled={isDownloading} go={go} />
              <FolderView
                key={JSON.stringify(place)}
                id={id}
                place={place}
                chosen={chosen}
                isDisabled={isDownloading}
                choose={setChosen}
                open={(name) => go({ ...place, folders: [...place.folders, name] })}
                again={again}
                restore={restore}
              />
            </>
          )}
        </div>
      </DialogBody>
      <ModalFooter className="mm-files-footer">
        {download.error === null ? null : <ErrorNotice error={download.error} />}
        {operation === undefined ? null : <DownloadState operation={operation} />}
        <div className="mm-bar">
          {place === null ? null : (
            <Button
              isDisabled={chosen.size === 0 || isDownloading || download.pending}
              onClick={() => void download.run()}
            >
              {words.download}
            </Button>
          )}
          <Button variant="link" onClick={close}>
            {words.close}
          </Button>
          <span className="mm-dim" role="status">
            {chosen.size === 0 ? '' : words.selected(chosen.size)}
          </span>
        </div>
      </ModalFooter>
    </>
  );
}

interface FolderPathProps {
  volumes: readonly Volume[];
  place: FilePlace;
  isDisabled: boolean;
  /** Null leads to the list of file systems. */
  go: (place: FilePlace | null) => void;
}

/** The path of a folder; each part links to its folder. */
function FolderPath({ volumes, place: { volume, folders }, isDisabled, go }: FolderPathProps) {
  const found = volumes.find(({ name }) => name === volume);
  const steps: { word: string; to: FilePlace | null }[] = [
    { word: words.volumes, to: null },
    { word: volumeWord(found ?? { name: volume, label: '' }), to: { volume, folders: [] } },
    ...folders.map((name, depth) => ({
      word: shownName(name),
      to: { volume, folders: folders.slice(0, depth + 1) },
    })),
  ];
  return (
    <Breadcrumb aria-label={words.folder}>
      {steps.map(({ word, to }, index) => (
        <BreadcrumbItem
          // A folder may contain another one with the same name.
          key={`${index} ${word}`}
          isActive={index === steps.length - 1}
          render={({ className, ariaCurrent }) =>
            index === steps.length - 1 || isDisabled ? (
              <span className={className} aria-current={ariaCurrent}>
                {word}
              </span>
            ) : (
              <button type="button" className={className} onClick={() => go(to)}>
                {word}
              </button>
            )
          }
        />
      ))}
    </Breadcrumb>
  );
}

interface FolderViewProps {
  id: string;
  place: FilePlace;
  chosen: ReadonlySet<string>;
  isDisabled: boolean;
  choose: (names: ReadonlySet<string>) => void;
  open: (name: string) => void;
  /** Opens the restore point again. */
  again: () => void;
  /** For a file system that the host cannot read. */
  restore: () => void;
}

/** The contents of a folder. */
function FolderView({ id, place, again, restore, ...rest }: FolderViewProps) {
  const { value, error } = useListing(id, place);
  if (error?.kind === 'unsupported')
    return <ErrorNotice error={error} retry={{ label: words.restore, run: restore }} />;
  if (error !== null) return <ErrorNotice error={error} retry={{ label: words.openAgain, run: again }} />;
  if (value === null) {
    return (
      <Bullseye>
        <Spinner size="lg" aria-label={words.reading} />
      </Bullseye>
    );
  }
  if (value.entries.length === 0) return <p className="mm-dim">{words.empty}</p>;
  return <FolderTable {...value} {...rest} />;
}

const columns = words.volumeColumns;

interface VolumesTableProps {
  volumes: readonly Volume[];
  open: (name: string) => void;
}

/** The file systems in a restore point: partitions, LVM volumes and whatever else the guest has. */
function VolumesTable({ volumes, open }: VolumesTableProps) {
  if (volumes.length === 0) {
    return <Nothing title={words.noVolumes}>{words.noVolumesHint}</Nothing>;
  }
  return (
    <DataTable
      label={words.volumes}
      columns={[columns.name, columns.label, columns.type, [columns.size, 'figure']]}
    >
      {volumes.map(({ name, label, type, size, canOpen, unreadable }) => (
        <Tr key={name}>
          <Td dataLabel={columns.name} modifier="breakWord" width={60}>
            {canOpen ? (
              <Button variant="link" isInline onClick={() => open(name)}>
                {shownName(name)}
              </Button>
            ) : (
              shownName(name)
            )}
            <WhyUnreadable why={unreadable} />
          </Td>
          <Td dataLabel={columns.label}>{shownName(label)}</Td>
          <Td dataLabel={columns.type}>{canOpen || unreadable !== undefined ? type : words.encrypted}</Td>
          <Td dataLabel={columns.size} className="mm-figure">
            {size === undefined ? '' : formatBytes(size)}
          </Td>
        </Tr>
      ))}
    </DataTable>
  );
}
