import { type ReactNode, useState } from 'react';
import { TextField } from '../fields/TextField.tsx';
import { texts } from '../texts.ts';
import { FormDialog } from './FormDialog.tsx';

interface ConfirmByTypingProps {
  title: string;
  /** What will happen, in full. */
  children: ReactNode;
  /** What the admin must type, exactly. */
  expected: string;
  /** What that word is, e.g. "the name of the cluster". */
  expectedIs: string;
  action: string;
  /** True while the action is not possible. The children say why. */
  isRefused?: boolean;
  perform: () => Promise<unknown>;
  close: () => void;
}

/** A confirmation that cannot be given by accident. Stays open, with the reason, if the action fails. */
export function ConfirmByTyping({
  children,
  expected,
  expectedIs,
  isRefused = false,
  perform,
  ...frame
}: ConfirmByTypingProps) {
  const [typed, setTyped] = useState('');
  const submit = () => perform().then(() => true);
  return (
    <FormDialog
      {...frame}
      size="medium"
      isDanger
      isDisabled={isRefused || typed !== expected}
      submit={submit}
    >
      {children}
      {isRefused ? null : (
        <TextField label={texts.confirmByTyping(expectedIs, expected)} value={typed} onChange={setTyped} />
      )}
    </FormDialog>
  );
}
