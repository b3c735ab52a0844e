import { Button, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useMemo, useState } from 'react';
import type { EmbeddedFault, EmbeddedSite } from '../../../contract/console-api/embedded.ts';
import { formatBytes } from '../../../util/words.ts';
import { ActionMenu } from '../../components/ActionMenu.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { Status, StatusIcon } from '../../components/status/Status.tsx';
import {
  type EmbeddedHost,
  type EmbeddedVm,
  esxiBreakages,
  esxiPowerOf,
  hostBreakages,
  powerOf,
  powerWords,
  vmBreakages,
} from './breakages.ts';
import { texts } from './texts.ts';
import { type Breaking, useBreak } from './useBreak.ts';

const words = texts.breaking;

interface BreakPanelProps {
  site: EmbeddedSite;
  clusterId: string;
  /** False while there is no cluster that would notice. */
  isDeployed: boolean;
}

/** Buttons for everything that can go wrong. */
export function BreakPanel({ site, clusterId, isDeployed }: BreakPanelProps) {
  const breaking = useBreak();
  const hosts = useMemo(() => site.hosts.filter((host) => host.clusterId === clusterId), [site, clusterId]);
  const esxiHosts = (site.esxiHosts ?? []).filter((host) => host.clusterId === clusterId);
  // No host knows the size of a VM that has gone back to ESXi.
  const vms = useMemo(
    () => site.vms.filter((vm) => vm.clusterId === clusterId && vm.memory > 0),
    [site, clusterId],
  );
  return (
    <section id="mm-break" className="mm-break" aria-label={words.label}>
      <div>
        <h2>{words.hosts}</h2>
        <Bounded rows={hosts.length} label={words.hostList}>
          <ul className="mm-break-hosts">
            {hosts.map((host) => (
              <HostBreakage key={host.name} host={host} breaking={breaking} />
            ))}
            {esxiHosts.map((host) => (
              <HostBreakage key={host.name} host={host} isEsxi breaking={breaking} />
            ))}
          </ul>
        </Bounded>
      </div>
      <div>
        <h2>{words.vm}</h2>
        <VmBreakage vms={vms} breaking={breaking} />
      </div>
      <div>
        <h2>{words.broken}</h2>
        <FaultList faults={site.faults} breaking={breaking} />
      </div>
      <div className="mm-break-outcome">
        {breaking.error === null ? null : <ErrorNotice error={breaking.error} />}
        <p role="status">{isDeployed ? breaking.watch : null}</p>
      </div>
    </section>
  );
}

/** Everything that is broken on purpose at the moment, each with a button that repairs it. */
function FaultList({ faults, breaking }: { faults: EmbeddedFault[]; breaking: Breaking }) {
  if (faults.length === 0) return <Status tone="ok">{words.nothingBroken}</Status>;
  return (
    <ul className="mm-break-faults">
      {faults.map(({ id, title, undo }) => (
        <li key={id} className="mm-break-fault">
          <StatusIcon tone="warning" />
          <span>{title}</span>
          <Button
            variant="link"
            isInline
            isDisabled={breaking.pending}
            aria-label={words.repairOf(title)}
            onClick={() => breaking.act(undo, words.repairing)}
          >
            {words.repair}
          </Button>
        </li>
      ))}
    </ul>
  );
}

/**
 * One embedded host: its power state, the button that kills or boots it, and everything else that can happen
 * to it.
 */
function HostBreakage({
  host,
  isEsxi = false,
  breaking,
}: {
  host: EmbeddedHost;
  isEsxi?: boolean;
  breaking: Breaking;
}) {
  const { tone, word } = powerWords[host.power];
  const power = isEsxi ? esxiPowerOf(host) : powerOf(host);
  return (
    <li className="mm-break-host">
      <Status tone={tone}>{word}</Status>
      <Button
        variant="secondary"
        size="sm"
        isDanger={host.power !== 'off'}
        isDisabled={breaking.pending}
        onClick={() => breaking.act(power.action, power.watch)}
      >
        {power.label}
      </Button>
      <ActionMenu
        text={texts.breaking.more}
        label={texts.breaking.moreOf(host.name)}
        size="sm"
        isDisabled={host.power === 'off'}
        items={(isEsxi ? esxiBreakages : hostBreakages)(host.name)
          .filter(breaking.applies)
          .map(({ label, action, watch }) => ({
            label,
            onClick: () => breaking.act(action, watch),
          }))}
      />
    </li>
  );
}

/** Selects a VM, then breaks it. */
function VmBreakage({ vms, breaking }: { vms: EmbeddedVm[]; breaking: Breaking }) {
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
        {vmBreakages(vm)
          .filter(breaking.applies)
          .map(({ label, action, watch }) => (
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
