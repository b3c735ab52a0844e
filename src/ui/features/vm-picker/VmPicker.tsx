import { FormGroup, SearchInput } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { compareNames } from '../../../util/words.ts';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { texts } from '../../components/texts.ts';
import { type ClusterVms, type ListedVm, matches } from '../../store/useClusterVms.ts';

const words = texts.picker;

interface VmPickerProps {
  label: string;
  vms: ClusterVms<ListedVm>;
  /** Uuids. */
  chosen: readonly string[];
  onChange: (chosen: string[]) => void;
}

/** At most this many VMs are offered at once: a search narrows them down. */
const MOST = 60;

/** Selects some VMs of a cluster, one by one. */
export function VmPicker({ label, vms, chosen, onChange }: VmPickerProps) {
  const id = useId();
  const [filter, setFilter] = useState('');
  // VMs that were selected at the start come first. The order then stays the same, so that no VM jumps under
  // the pointer.
  const [first] = useState(chosen);
  const unseen = first.filter((uuid) => !vms.byUuid.has(uuid));
  const offered = vms.rows
    .filter((row) => matches(row, filter))
    .sort(
      (a, b) =>
        Number(first.includes(b.uuid)) - Number(first.includes(a.uuid)) || compareNames(a.name, b.name),
    )
    .map(({ uuid }) => uuid);
  const shown = [...unseen, ...offered].slice(0, MOST);
  const more = unseen.length + offered.length - shown.length;
  return (
    <FormGroup role="group" label={words.label(label, chosen.length)} fieldId={id}>
      <SearchInput
        aria-label={words.find}
        placeholder={words.placeholder}
        value={filter}
        onChange={(_event, value) => setFilter(value)}
        onClear={() => setFilter('')}
      />
      <div className="mm-checks mm-checks-bounded" tabIndex={0} role="region" aria-label={words.vms}>
        {shown.map((uuid) => (
          <Checkbox
            key={uuid}
            label={vms.nameOf(uuid)}
            isChecked={chosen.includes(uuid)}
            onChange={(checked) =>
              onChange(checked ? [...chosen, uuid] : chosen.filter((other) => other !== uuid))
            }
          />
        ))}
        {more > 0 ? <span className="mm-dim">{words.more(more)}</span> : null}
      </div>
    </FormGroup>
  );
}
