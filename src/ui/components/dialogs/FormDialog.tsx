import { Button, Form, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { type ReactNode, useEffect, useId } from 'react';
import { focusWrongNumber } from '../fields/wrongNumber.ts';
import { ErrorNotice } from '../findings/ErrorNotice.tsx';
import { texts } from '../texts.ts';
import { useAction } from '../useAction.ts';
import { DialogBody } from './DialogBody.tsx';
import { Modal } from './Modal.ts';

interface FormDialogProps {
  title: string;
  description?: ReactNode;
  action: string;
  size?: 'small' | 'medium' | 'large';
  isDanger?: boolean;
  isDisabled?: boolean;
  /** Resolves with false if a field is invalid. The field then shows its own error. */
  submit: () => Promise<boolean>;
  /** Must be read before submitting, so it stays above the buttons while a long form scrolls. */
  notice?: { label: string; content: ReactNode };
  close: () => void;
  children: ReactNode;
}

/** A form in a dialog. Enter submits it. Stays open, with the reason, if that fails. */
export function FormDialog(props: FormDialogProps) {
  const { title, description, action, size = 'small', isDanger, isDisabled = false, close, children } = props;
  const titleId = useId();
  const formId = useId();
  const cancelId = useId();
  const { run, pending, error } = useAction(async () => {
    if (await props.submit()) close();
  });
  // In a long form, the reason may be out of sight.
  useEffect(() => {
    const form = pending ? null : document.getElementById(formId);
    (error === null
      ? form?.querySelector('[aria-invalid="true"], .mm-field-problem')
      : form?.lastElementChild
    )?.scrollIntoView({ block: 'nearest' });
  }, [pending, error, formId]);
  return (
    <Modal
      isOpen
      variant={size}
      onClose={close}
      aria-labelledby={titleId}
      // The first field, or the cancel button while there is no field yet.
      elementToFocus={`#${CSS.escape(formId)} :is(input, select), #${CSS.escape(cancelId)}`}
    >
      <ModalHeader
        title={title}
        labelId={titleId}
        description={description}
        {...(isDanger && { titleIconVariant: 'warning' })}
      />
      <DialogBody>
        <Form
          id={formId}
          onSubmit={(event) => {
            event.preventDefault();
            if (!isDisabled && !pending && !focusWrongNumber(event.currentTarget)) void run();
          }}
        >
          {children}
          {error === null ? null : <ErrorNotice error={error} />}
        </Form>
      </DialogBody>
      {props.notice === undefined ? null : (
        <section className="mm-stack mm-dialog-notice" tabIndex={0} aria-label={props.notice.label}>
          {props.notice.content}
        </section>
      )}
      <ModalFooter>
        <Button
          variant={isDanger === true ? 'danger' : 'primary'}
          type="submit"
          form={formId}
          isLoading={pending}
          isDisabled={pending || isDisabled}
        >
          {action}
        </Button>
        <Button id={cancelId} variant="link" onClick={close}>
          {texts.cancel}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
