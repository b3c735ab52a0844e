import { Button, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { type ReactNode, useId } from 'react';
import { texts } from '../texts.ts';
import { DialogBody } from './DialogBody.tsx';
import { Modal } from './Modal.ts';

interface ViewDialogProps {
  title: string;
  description?: string | undefined;
  close: () => void;
  children: ReactNode;
}

/** A dialog that only shows something: there is nothing to decide. */
export function ViewDialog({ title, description, close, children }: ViewDialogProps) {
  const titleId = useId();
  return (
    <Modal isOpen variant="large" aria-labelledby={titleId} onClose={close}>
      <ModalHeader title={title} labelId={titleId} description={description} />
      <DialogBody>{children}</DialogBody>
      <ModalFooter>
        <Button variant="secondary" onClick={close}>
          {texts.close}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
