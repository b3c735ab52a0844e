import { Button, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { useId } from 'react';
import type { Prompt } from '../../../contract/console-api/inventory.ts';
import { CopyButton } from '../../components/CopyButton.tsx';
import { DialogBody } from '../../components/dialogs/DialogBody.tsx';
import { Modal } from '../../components/dialogs/Modal.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Pair } from '../../components/layout/Pair.tsx';
import { texts } from './texts.ts';
import { usePromptAnswer } from './usePromptAnswer.ts';
import { Waiting } from './Waiting.tsx';

const words = texts.hostKey;

type HostKey = Extract<Prompt, { kind: 'host-key' }>;

interface HostKeyPromptProps {
  prompt: HostKey;
  waiting: number;
  /** False while the key can only be read, not accepted. */
  isSettled: boolean;
}

/** First contact with a host: the admin confirms its key once. */
export function HostKeyPrompt({ prompt, waiting, isSettled }: HostKeyPromptProps) {
  const titleId = useId();
  const { run, pending, error } = usePromptAnswer(prompt.id);
  const refuse = () => void run({ kind: 'host-key', accept: false });
  return (
    <Modal isOpen variant="medium" onClose={refuse} aria-labelledby={titleId}>
      <ModalHeader title={words.title(prompt.host)} titleIconVariant="info" labelId={titleId} />
      <DialogBody>
        <div className="mm-stack">
          <p>{words.meaning}</p>
          {prompt.note === undefined ? null : <p>{prompt.note}</p>}
          <dl className="mm-pairs">
            <Pair name={words.type}>{prompt.keyType}</Pair>
            <Pair name={words.fingerprint}>
              <span className="mm-code mm-fingerprint">{prompt.fingerprint}</span>{' '}
              <CopyButton text={prompt.fingerprint} label={words.copy} />
            </Pair>
            <dt>{words.command}</dt>
            <dd className="mm-code">{fingerprintCommand(prompt.keyType)}</dd>
          </dl>
          {error === null ? null : <ErrorNotice error={error} />}
          <Waiting number={waiting} />
        </div>
      </DialogBody>
      <ModalFooter>
        <Button
          variant="primary"
          isDisabled={pending || !isSettled}
          isLoading={pending}
          onClick={() => void run({ kind: 'host-key', accept: true })}
        >
          {words.accept}
        </Button>
        <Button variant="secondary" isDisabled={pending} onClick={refuse}>
          {words.refuse}
        </Button>
      </ModalFooter>
    </Modal>
  );
}

/** The command that prints this fingerprint at the host's own console. */
function fingerprintCommand(keyType: string): string {
  const kind = /ed25519|ecdsa|rsa/.exec(keyType)?.[0] ?? 'ed25519';
  return `ssh-keygen -l -f /etc/ssh/ssh_host_${kind}_key.pub`;
}
