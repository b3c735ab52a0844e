import { Alert, Button, Form } from '@patternfly/react-core';
import { useState } from 'react';
import type { NotificationView } from '../../../contract/cluster/notifications.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { EmailPanel } from './EmailPanel.tsx';
import { type FormProblems, formOf, isBasic, isEdited, type NotificationForm, parseForm } from './form.ts';
import { RoutinePanel } from './RoutinePanel.tsx';
import { TestPanel } from './TestPanel.tsx';
import { texts } from './texts.ts';
import { WebhookPanel } from './WebhookPanel.tsx';

const words = texts.form;

interface NotificationsFormProps {
  clusterId: string;
  view: NotificationView;
  live: boolean;
}

export function NotificationsForm({ clusterId, view: told, live }: NotificationsFormProps) {
  /**
   * The settings that the fields were filled from. Saved as a change of these, so that the host refuses if
   * another admin has changed them since.
   */
  const [view, setView] = useState(told);
  // Some hosts report the latest settings later than others.
  const now = told.revision < view.revision ? view : told;
  const [form, setForm] = useState<NotificationForm>(() => formOf(view));
  const [problems, setProblems] = useState<FormProblems>({});
  /** What was saved last from here. */
  const [saved, setSaved] = useState<{ revision: number; form: NotificationForm } | null>(null);
  const call = useCall();
  const { run, pending, error, clear } = useAction(async () => {
    const parsed = parseForm(form, view);
    setProblems('problems' in parsed ? parsed.problems : {});
    if ('problems' in parsed) return;
    const { settings } = parsed;
    const { revision } = await call('notifications.set', { clusterId, settings, revision: view.revision });
    setSaved({ revision, form });
  });
  const set = (part: Partial<NotificationForm>) => setForm((before) => ({ ...before, ...part }));
  const edited = isEdited(form, view);
  const isOwn = now.revision === saved?.revision;
  if (now.revision !== view.revision && (isOwn || !edited)) {
    setView(now);
    // What was typed since it was saved stays.
    if (!isOwn || form === saved.form) setForm(formOf(now));
  }
  const fields = { form, view, problems, live, set };
  return (
    <>
      <p>{words.intro}</p>
      <Form
        className="mm-form"
        onSubmit={(event) => {
          event.preventDefault();
          void run();
        }}
      >
        <EmailPanel {...fields} />
        <WebhookPanel {...fields} />
        {isBasic(view) ? <p className="mm-dim">{words.basic}</p> : <RoutinePanel {...fields} />}
        {/* The field may be out of sight. */}
        {Object.keys(problems).length === 0 ? null : (
          <Alert variant="danger" isInline isPlain component="p" title={words.notSaved} />
        )}
        {error === null ? null : <ErrorNotice error={error} />}
        <div className="mm-bar">
          <Button type="submit" isDisabled={!live || !edited || pending} isLoading={pending}>
            {words.save}
          </Button>
          <Button
            variant="link"
            isDisabled={!edited || pending}
            onClick={() => {
              setView(now);
              setForm(formOf(now));
              setProblems({});
              clear();
            }}
          >
            {words.undo}
          </Button>
        </div>
      </Form>
      <TestPanel
        // Results of earlier settings would mislead.
        key={saved?.revision}
        clusterId={clusterId}
        why={
          !live
            ? texts.test.notConnected
            : edited
              ? texts.test.saveFirst
              : now.email === null && now.webhook === null && !now.ping
                ? texts.test.nothingSet
                : null
        }
      />
    </>
  );
}
