import { Button, type ButtonProps } from '@patternfly/react-core';
import { type ReactNode, useState } from 'react';

interface DialogButtonProps extends Omit<ButtonProps, 'children' | 'ref'> {
  text: string;
  /** False hides the button. A dialog that is open stays. */
  isOffered?: boolean;
  children: (close: () => void) => ReactNode;
}

/** A button with the dialog that it opens. */
export function DialogButton({ text, isOffered = true, children, ...button }: DialogButtonProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {isOffered ? (
        <Button variant="secondary" {...button} onClick={() => setOpen(true)}>
          {text}
        </Button>
      ) : null}
      {isOpen ? children(() => setOpen(false)) : null}
    </>
  );
}
