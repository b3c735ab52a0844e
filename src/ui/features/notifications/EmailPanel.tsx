import { Grid } from '@patternfly/react-core';
import { smtpSecurities } from '../../../contract/cluster/notifications.ts';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { LongTextField } from '../../components/fields/LongTextField.tsx';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { type FieldsProps, isBasic } from './form.ts';
import { type SmtpForm, tidied, usualPorts } from './smtpForm.ts';
import { texts } from './texts.ts';

const words = { ...texts.form, ...texts.smtp };

export function EmailPanel(props: FieldsProps) {
  const { form, view, problems, live, set } = props;
  return (
    <Panel title={words.email}>
      <div className="mm-stack">
        <Checkbox
          label={words.sendEmail}
          isChecked={form.emailOn}
          isDisabled={!live}
          onChange={(emailOn) => set({ emailOn })}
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
              help={form.smtpOn ? words.senderHelp : words.fromHelp}
              isRequired={form.smtpOn}
              onChange={(from) => set({ from })}
            />
            <Checkbox
              label={words.useServer}
              description={words.useServerHint}
              isChecked={form.smtpOn}
              isDisabled={!live || isBasic(view)}
              onChange={(smtpOn) => set({ smtpOn })}
            />
            {form.smtpOn ? <ServerFields {...props} /> : null}
          </>
        ) : null}
      </div>
    </Panel>
  );
}

function ServerFields({ form: { smtp }, view, problems: { smtp: problems = {} }, set }: FieldsProps) {
  const change = (part: Partial<SmtpForm>) => set({ smtp: { ...smtp, ...part } });
  return (
    <>
      <TextField
        label={words.host}
        value={smtp.host}
        problem={problems.host}
        isRequired
        onChange={(host) => change({ host })}
        onBlur={() => change(tidied(smtp))}
      />
      <Grid hasGutter md={6}>
        <SelectField
          label={words.security}
          value={smtp.security}
          options={smtpSecurities.map((each) => [each, words.securities[each]])}
          onChange={(security) => change({ security })}
        />
        <TextField
          label={words.port}
          value={smtp.port}
          problem={problems.port}
          help={words.portHelp(usualPorts[smtp.security])}
          onChange={(port) => change({ port })}
          onBlur={() => change(tidied(smtp))}
        />
        <TextField
          label={words.user}
          value={smtp.user}
          problem={problems.user}
          help={words.userHelp}
          onChange={(user) => change({ user })}
        />
        <TextField
          label={words.password}
          type="password"
          value={smtp.password}
          problem={problems.password}
          help={view.smtp?.user === undefined ? words.urlHelp : words.keepPassword}
          onChange={(password) => change({ password })}
        />
      </Grid>
      {smtp.security === 'none' ? null : (
        <LongTextField
          help={texts.smtp.certificateHelp}
          label={words.certificate}
          value={smtp.certificate}
          problem={problems.certificate}
          onChange={(certificate) => change({ certificate })}
        />
      )}
    </>
  );
}
