import { ExpandableSection } from '@patternfly/react-core';
import { type ReactNode } from 'react';
import { Fold } from '../../../components/fields/Fold.tsx';
import { LongTextField } from '../../../components/fields/LongTextField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { texts } from '../texts/index.ts';
import { type AccessForm, type VaultFieldsProps } from './vaultForm.ts';

const words = texts.vaultDialog;

interface AccessFieldsProps extends VaultFieldsProps<AccessForm> {
  /** How to make the key. */
  advice: ReactNode;
  /** True if empty fields keep what is stored. */
  isKnown: boolean;
  children?: ReactNode;
}

/** How a bucket is reached. */
export function AccessFields({ form, problems, change, advice, isKnown, children }: AccessFieldsProps) {
  const need = isKnown ? { help: words.stays } : { isRequired: true };
  return (
    <>
      <div className="mm-pair-of-fields">
        <TextField
          label={words.accessKey}
          {...need}
          value={form.accessKey}
          problem={problems.accessKey}
          onChange={(accessKey) => change({ accessKey })}
        />
        <TextField
          label={words.secretKey}
          {...need}
          type="password"
          value={form.secretKey}
          problem={problems.secretKey}
          onChange={(secretKey) => change({ secretKey })}
        />
      </div>
      <ExpandableSection toggleText={words.permissions}>{advice}</ExpandableSection>
      <Fold title={words.network} hasProblem={(problems.proxy ?? problems.certificate) !== undefined}>
        <TextField
          label={words.proxy}
          help={words.proxyHelp}
          value={form.proxy}
          problem={problems.proxy}
          onChange={(proxy) => change({ proxy })}
        />
        <LongTextField
          label={words.certificate}
          help={words.certificateHelp}
          value={form.certificate}
          problem={problems.certificate}
          onChange={(certificate) => change({ certificate })}
        />
        {children}
      </Fold>
    </>
  );
}
