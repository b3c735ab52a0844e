import { Alert, Button, FormGroup } from '@patternfly/react-core';
import { useId } from 'react';
import { type VaultPlan } from '../../../../contract/backups/vaultWork.ts';
import { vaultPlanText } from '../../../../vault/setup/vaultPlanText.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { LongTextField } from '../../../components/fields/LongTextField.tsx';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { download } from '../../../components/lists/download.ts';
import { texts } from '../texts/index.ts';
import { type VaultFieldsProps } from './vaultForm.ts';

const words = texts.vaultDialog;

/** What is kept, and how fast it is sent. */
export function KeepingFields({ form, change }: VaultFieldsProps) {
  const id = useId();
  return (
    <div className="mm-pair-of-fields">
      <FormGroup role="group" label={words.keep} fieldId={id}>
        <div className="mm-backup-kept">
          <label htmlFor={`${id}-days`}>
            {words.days}
            <NumberField
              id={`${id}-days`}
              label={words.days}
              value={form.days}
              min={1}
              max={366}
              onChange={(days) => change({ days })}
            />
          </label>
          <label htmlFor={`${id}-months`}>
            {words.months}
            <NumberField
              id={`${id}-months`}
              label={words.months}
              value={form.months}
              min={0}
              max={84}
              onChange={(months) => change({ months })}
            />
          </label>
        </div>
      </FormGroup>
      <FormGroup role="group" label={words.upload} fieldId={`${id}-upload`}>
        <NumberField
          label={words.upload}
          unit={words.uploadUnit}
          value={form.uploadMbit}
          min={0}
          max={100_000}
          onChange={(uploadMbit) => change({ uploadMbit })}
        />
      </FormGroup>
    </div>
  );
}

/** The sheet of a vault that exists, and which of its points are trusted. */
export function TrustFields({ form, problems, change, isKnown }: VaultFieldsProps & { isKnown: boolean }) {
  return (
    <>
      {isKnown ? (
        <Checkbox
          label={words.rotates}
          description={words.rotatesHelp}
          isChecked={form.usesSheet}
          onChange={(usesSheet) => change({ usesSheet })}
        />
      ) : null}
      {form.usesSheet ? (
        <>
          <TextField
            label={words.sheetKey}
            isRequired
            help={words.sheetKeyHelp}
            value={form.sheetKey}
            problem={problems.sheetKey}
            onChange={(sheetKey) => change({ sheetKey })}
          />
          <TextField
            label={words.intruder}
            isRequired
            help={words.intruderHelp}
            value={form.intruder}
            problem={problems.intruder}
            onChange={(intruder) => change({ intruder })}
          />
          <Checkbox
            label={words.readOnly}
            isChecked={form.isReadOnly}
            onChange={(isReadOnly) => change({ isReadOnly })}
          />
        </>
      ) : null}
      <LongTextField
        label={words.proofs}
        help={words.proofsHelp}
        value={form.proofs}
        problem={problems.proofs}
        onChange={(proofs) => change({ proofs })}
      />
    </>
  );
}

export function PlanPreview({ plan, back }: { plan: VaultPlan; back: () => void }) {
  const [title = '', ...lines] = vaultPlanText(plan);
  return (
    <Alert
      variant={plan.mode === 'unlocked' || plan.unproven > 0 ? 'warning' : 'success'}
      isInline
      isLiveRegion
      component="p"
      title={title}
    >
      {lines.map((line) => (
        <p key={line}>{line}</p>
      ))}
      <Button variant="link" isInline onClick={back}>
        {words.back}
      </Button>
    </Alert>
  );
}

/** The key is only in the file, so whoever types it back has that. */
export function NewSheetFields({ form, problems, change, sheet }: VaultFieldsProps & { sheet: string }) {
  const id = useId();
  return (
    <>
      <FormGroup role="group" label={words.sheet} fieldId={id}>
        <div className="mm-stack">
          <p>{words.sheetWhy}</p>
          <div>
            <Button
              variant="secondary"
              onClick={() =>
                download({ name: `vault-${form.name.trim()}.txt`, type: 'text/plain', text: sheet })
              }
            >
              {words.saveSheet}
            </Button>
          </div>
        </div>
      </FormGroup>
      <TextField
        label={words.typeBack}
        isRequired
        help={words.sheetKeyHelp}
        value={form.sheetKey}
        problem={problems.sheetKey}
        onChange={(sheetKey) => change({ sheetKey })}
      />
    </>
  );
}
