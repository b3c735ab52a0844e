import { Alert } from '@patternfly/react-core';
import { webhookForms } from '../../../contract/cluster/notifications.ts';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { LongTextField } from '../../components/fields/LongTextField.tsx';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { type FieldsProps, isBasic, isUnencrypted, serviceAt, takesCertificate } from './form.ts';
import { texts } from './texts.ts';

const words = texts.form;

export function WebhookPanel({ form, view, problems, live, set }: FieldsProps) {
  const setUrl = (url: string) =>
    set({ url, webhookForm: (isBasic(view) ? undefined : serviceAt(url)) ?? form.webhookForm });
  return (
    <Panel title={words.webhook}>
      <div className="mm-stack">
        <Checkbox
          label={words.post}
          description={words.postHint}
          isChecked={form.webhookOn}
          isDisabled={!live}
          onChange={(webhookOn) => set({ webhookOn })}
        />
        {form.webhookOn ? (
          <>
            <SelectField
              label={words.service}
              value={form.webhookForm}
              options={(isBasic(view) ? (['json'] as const) : webhookForms).map((each) => [
                each,
                words.services[each],
              ])}
              onChange={(webhookForm) => set({ webhookForm })}
            />
            <TextField
              label={view.webhook === null ? words.url : words.newUrl(view.webhook.server)}
              value={form.url}
              problem={problems.url}
              help={`${words.addresses[form.webhookForm]} ${view.webhook === null ? words.urlHelp : words.newUrlHelp}`}
              isRequired={view.webhook === null}
              onChange={setUrl}
            />
          </>
        ) : null}
        {takesCertificate(form, view, 'webhook') ? (
          <LongTextField
            help={texts.smtp.certificateHelp}
            label={words.certificate}
            value={form.webhookCertificate}
            problem={problems.webhookCertificate}
            onChange={(webhookCertificate) => set({ webhookCertificate })}
          />
        ) : null}
        {isUnencrypted(form, view) ? (
          <Alert variant="warning" isInline component="p" title={words.unencrypted}>
            {words.unencryptedHint}
          </Alert>
        ) : null}
      </div>
    </Panel>
  );
}
