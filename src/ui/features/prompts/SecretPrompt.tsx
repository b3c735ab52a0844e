import { Alert, Button, Form, ModalFooter, ModalHeader } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { Prompt } from '../../../contract/console-api/inventory.ts';
import { DialogBody } from '../../components/dialogs/DialogBody.tsx';
import { Modal } from '../../components/dialogs/Modal.ts';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';
import { usePromptAnswer } from './usePromptAnswer.ts';
import { Waiting } from './Waiting.tsx';

type Secret = Extract<Prompt, { kind: 'secret' }>;

const words = texts.secret;

/**
 * Asks for a password, a passphrase, keyboard-interactive answers or the sudo password. The input is sent to
 * the core once and not kept.
 */
export function SecretPrompt({ prompt, waiting }: { prompt: Secret; waiting: number }) {
  const titleId = useId();
  const formId = useId();
  const [answers, setAnswers] = useState<string[]>(() => prompt.questions.map(() => ''));
  const [remember, setRemember] = useState(false);
  const storage = useConsole((state) => state.app?.secretStorage);
  const { run, pending, error } = usePromptAnswer(prompt.id);
  const cancel = () => void run({ kind: 'cancel' });
  return (
    <Modal
      isOpen
      variant="small"
      onClose={cancel}
      aria-labelledby={titleId}
      elementToFocus={`#${CSS.escape(formId)} input`}
    >
      <ModalHeader
        title={words.titles[prompt.purpose](prompt)}
        labelId={titleId}
        description={words.purposes[prompt.purpose](prompt)}
      />
      <DialogBody>
        <Form
          id={formId}
          onSubmit={(event) => {
            event.preventDefault();
            void run({ kind: 'secret', answers, remember });
          }}
        >
          {prompt.problem === undefined ? null : (
            <Alert variant="warning" isInline isPlain component="p" title={prompt.problem} />
          )}
          {prompt.questions.map((question, index) => (
            <TextField
              // A server may ask the same question twice, so only the position identifies it.
              key={index}
              label={question.text.trim() === '' ? words.answer : question.text}
              type={question.echo ? 'text' : 'password'}
              value={answers[index] ?? ''}
              onChange={(value) => setAnswers(answers.with(index, value))}
            />
          ))}
          {prompt.canRemember ? (
            <Checkbox
              label={words.remember}
              description={storage === 'memory' ? words.untilClosed : words.encrypted}
              isChecked={remember}
              onChange={setRemember}
            />
          ) : null}
          {error === null ? null : <ErrorNotice error={error} />}
          <Waiting number={waiting} />
        </Form>
      </DialogBody>
      <ModalFooter>
        <Button variant="primary" type="submit" form={formId} isDisabled={pending} isLoading={pending}>
          {words.continue}
        </Button>
        <Button variant="link" isDisabled={pending} onClick={cancel}>
          {words.cancel}
        </Button>
      </ModalFooter>
    </Modal>
  );
}
