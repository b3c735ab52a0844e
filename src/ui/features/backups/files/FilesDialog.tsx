import { Bullseye, Button, ModalFooter, ModalHeader, Spinner } from '@patternfly/react-core';
import { useId } from 'react';
import { noLibguestfs } from '../../../../contract/backups/pointFiles.ts';
import { DialogBody } from '../../../components/dialogs/DialogBody.tsx';
import { Modal } from '../../../components/dialogs/Modal.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { FileBrowser } from './FileBrowser.tsx';
import { type PointToOpen, usePointFiles } from './usePointFiles.ts';

const words = texts.files;

interface FilesDialogProps {
  vm: { uuid: string; name: string };
  point: { name: string; at: number };
  /** Where the restore point is. */
  of: Pick<PointToOpen, 'clusterId' | 'node' | 'folder'>;
  /** Opens the dialog that restores this point instead. */
  restore: () => void;
  close: () => void;
}

/** Browses a restore point, and downloads files from it. */
export function FilesDialog({ vm, point, of, restore, close }: FilesDialogProps) {
  const titleId = useId();
  const now = useNow();
  const { value, error, again } = usePointFiles({ ...of, vm: vm.uuid, point: point.name });
  const call = useCall();
  const install = useAction(async () => {
    await call('backups.installFileTools', { clusterId: of.clusterId, node: of.node });
    again();
  });
  return (
    <Modal isOpen variant="large" onClose={close} aria-labelledby={titleId} className="mm-files-dialog">
      <ModalHeader title={words.title(vm.name, momentWord(point.at, now))} labelId={titleId} />
      {value === null ? (
        <>
          <DialogBody>
            {error === null || install.pending ? (
              <Bullseye className="mm-files-opening">
                <Spinner aria-label={words.opening} />
                <p>{install.pending ? words.installing(of.node) : words.openingWhat(of.node)}</p>
              </Bullseye>
            ) : (
              <ErrorNotice
                error={install.error ?? error}
                retry={
                  error.message === noLibguestfs
                    ? { label: words.install(of.node), run: () => void install.run() }
                    : { label: words.tryAgain, run: again }
                }
              />
            )}
          </DialogBody>
          <ModalFooter>
            <Button variant="link" onClick={close}>
              {words.close}
            </Button>
          </ModalFooter>
        </>
      ) : (
        <FileBrowser
          key={value.id}
          id={value.id}
          volumes={value.volumes}
          again={again}
          restore={restore}
          close={close}
        />
      )}
    </Modal>
  );
}
