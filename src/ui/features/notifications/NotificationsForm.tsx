import { Alert, Button, Checkbox, Form } from '@patternfly/react-core';
import { useState } from 'react';
import type { NotificationView } from '../../../contract/cluster/notifications.ts';
import { TextField } from '../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import {
  type FormProblems,
  formOf,
  isEdited,
  isUnencrypted,
  type NotificationForm,
  parseForm,
} from './form.ts';
import { TestPanel } from './TestPanel.tsx';
import { texts } from './texts.ts';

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
        <Panel title={words.email}>
          <div className="mm-stack">
            <Checkbox
              id="notify-email"
              label={words.sendEmail}
              description={words.sendEmailHint}
              isChecked={form.emailOn}
              isDisabled={!live}
              onChange={(_event, emailOn) => set({ emailOn })}
            />
            {form.emailOn ? (
              <>
                <TextField
                  label={words.to}
                  value={form.to}
                  problem={problems.to}
                  help={words.toHelp}
                  isRequired
                  onChange={(to) => set({ to })}
                />
                <TextField
                  label={words.from}
                  value={form.from}
                  problem={problems.from}
                  help={words.fromHelp}
                  onChange={(from) => set({ from })}
                />
              </>
            ) : null}
          </div>
        </Panel>
        <Panel title={words.webhook}>
          <div className="mm-stack">
            <Checkbox
              id="notify-webhook"
              label={words.post}
              description={words.postHint}
              isChecked={form.webhookOn}
              isDisabled={!live}
              onChange={(_event, webhookOn) => set({ webhookOn })}
            />
            {form.webhookOn ? (
              <TextField
                label={view.webhook === null ? words.url : words.newUrl(view.webhook.server)}
                value={form.url}
                problem={problems.url}
                help={view.webhook === null ? words.urlHelp : words.newUrlHelp}
                isRequired={view.webhook === null}
                onChange={(url) => set({ url })}
              />
            ) : null}
            {isUnencrypted(form, view) ? (
              <Alert variant="warning" isInline component="p" title={words.unencrypted}>
                {words.unencryptedHint}
              </Alert>
            ) : null}
          </div>
        </Panel>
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
              : now.email === null && now.webhook === null
                ? texts.test.nothingSet
                : null
        }
      />
    </>
  );
}
