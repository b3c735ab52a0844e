import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { LongTextField } from '../../components/fields/LongTextField.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { type FieldsProps, takesCertificate } from './form.ts';
import { texts } from './texts.ts';

const { ping, summary } = texts;

/** What the hosts send although nothing has happened. */
export function RoutinePanel({ form, view, problems, live, set }: FieldsProps) {
  return (
    <Panel title={texts.routine}>
      <div className="mm-stack">
        <Checkbox
          label={ping.call}
          description={ping.callHint}
          isChecked={form.pingOn}
          isDisabled={!live}
          onChange={(pingOn) => set({ pingOn })}
        />
        {form.pingOn ? (
          <TextField
            label={view.ping ? ping.newUrl(view.ping.server) : ping.url}
            value={form.pingUrl}
            problem={problems.pingUrl}
            help={`${ping.period} ${view.ping ? ping.keep : texts.form.urlHelp}`}
            isRequired={!view.ping}
            onChange={(pingUrl) => set({ pingUrl })}
          />
        ) : null}
        {takesCertificate(form, view, 'ping') ? (
          <LongTextField
            help={texts.smtp.certificateHelp}
            label={ping.certificate}
            value={form.pingCertificate}
            problem={problems.pingCertificate}
            onChange={(pingCertificate) => set({ pingCertificate })}
          />
        ) : null}
        <Checkbox
          label={summary.send}
          description={summary.sendHint}
          isChecked={form.summaryOn}
          isDisabled={!live}
          onChange={(summaryOn) => set({ summaryOn })}
        />
        {form.summaryOn ? (
          <TextField
            label={summary.time}
            value={form.summaryAt}
            problem={problems.summaryAt}
            help={summary.timeHelp}
            isRequired
            onChange={(summaryAt) => set({ summaryAt })}
          />
        ) : null}
      </div>
    </Panel>
  );
}
