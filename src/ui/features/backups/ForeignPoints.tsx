import { Alert } from '@patternfly/react-core';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { texts } from './texts/index.ts';

const words = texts.foreign;

interface ForeignPointsProps {
  vms: number;
  trusts: boolean;
  onChange: (trusts: boolean) => void;
}

/** Asks whether to trust restore points that this cluster has not signed. */
export function ForeignPoints({ vms, trusts, onChange }: ForeignPointsProps) {
  return (
    <Alert variant="info" isInline component="p" title={words.title(vms)}>
      <p>{words.why}</p>
      <Checkbox
        label={words.trust}
        description={words.trustMeaning}
        isChecked={trusts}
        onChange={(checked) => onChange(checked)}
      />
    </Alert>
  );
}
