import { Button, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { type ReactNode, useId } from 'react';
import { ErrorNotice } from '../findings/ErrorNotice.tsx';
import { texts } from '../texts.ts';
import { useAction } from '../useAction.ts';
import { DialogBody } from './DialogBody.tsx';
import { Modal } from './Modal.ts';

interface ActionDialogProps {
  title: string;
  action: string;
  /** True if the action removes something. */
  isDanger?: boolean;
  /** True while a choice is still missing. */
  isDisabled?: boolean;
  perform: () => Promise<unknown>;
  close: () => void;
  children: ReactNode;
}

/**
 * Asks for confirmation before something is moved or removed. Stays open, with the reason, if the host
 * refuses.
 */
export function ActionDialog({
  title,
  action,
  isDanger = false,
  isDisabled = false,
  perform,
  close,
  children,
}: ActionDialogProps) {
  const titleId = useId();
  const { run, pending, error } = useAction(perform);
  const go = async () => {
    if (await run()) close();
  };
  return (
    <Modal isOpen variant="small" onClose={close} aria-labelledby={titleId}>
      <ModalHeader title={title} labelId={titleId} />
      <DialogBody>
        <div className="mm-stack">
          {children}
          {error === null ? null : <ErrorNotice error={error} />}
        </div>
      </DialogBody>
      <ModalFooter>
        <Button
          variant={isDanger ? 'danger' : 'primary'}
          isLoading={pending}
          isDisabled={pending || isDisabled}
          onClick={() => void go()}
        >
          {action}
        </Button>
        <Button variant="link" onClick={close}>
          {texts.cancel}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
