import { Button, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useState } from 'react';
import { formatBytes } from '../../../util/words.ts';
import { type EmbeddedVm, vmBreakages } from './breakages.ts';
import { texts } from './texts.ts';
import type { Breaking } from './useBreak.ts';

const words = texts.breaking;

/** Selects a VM, then breaks it. */
export function VmBreakage({ vms, breaking }: { vms: EmbeddedVm[]; breaking: Breaking }) {
  const [uuid, setUuid] = useState('');
  const vm = vms.find((one) => one.uuid === uuid) ?? vms[0];
  if (vm === undefined) return <p className="mm-dim">{words.noVms}</p>;
  return (
    <div className="mm-break-vm">
      <FormSelect aria-label={words.vmChoice} value={vm.uuid} onChange={(_event, value) => setUuid(value)}>
        {vms.map((one) => (
          <FormSelectOption key={one.uuid} value={one.uuid} label={vmText(one)} />
        ))}
      </FormSelect>
      <div className="mm-break-buttons">
        {vmBreakages(vm).map(({ label, action, watch }) => (
          <Button
            key={label}
            variant="secondary"
            size="sm"
            isDisabled={breaking.pending}
            onClick={() => breaking.act(action, watch)}
          >
            {label}
          </Button>
        ))}
      </div>
    </div>
  );
}

function vmText({ name, memory, host, state }: EmbeddedVm): string {
  const size = formatBytes(memory);
  if (host === null) return words.vmOff(name, size);
  return state === 'starting' ? words.vmStarting(name, size, host) : words.vmOn(name, size, host);
}
