import { Alert, Button, FormGroup } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useId, useMemo, useState } from 'react';
import { vmPlaces } from '../../../../health/restart/vmPlaces.ts';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { type ClusterVmware, selectVmware, siteHostOf } from '../../../../health/site/vmware.ts';
import { vcenterWarnings } from '../../../../planner/vmware/vcenter.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { places, protect as words } from '../texts/failover.ts';

const mostRows = 100;

interface ProtectDialogProps {
  clusterId: string;
  vmware: ClusterVmware;
  close: () => void;
}

/** Nothing without VMware hosts. */
export function ProtectButton({ cluster: { key, id } }: { cluster: Cluster }) {
  const vmware = useConsole(selectVmware)[key];
  if (id === null || vmware === undefined || vmware.hosts.length === 0) return null;
  const guarded = vmware.hosts.filter(({ known }) => known.protected).length;
  return (
    <>
      <DialogButton text={guarded === 0 ? words.open : words.change} isDisabled={vmware.keeper === null}>
        {(close) => <ProtectDialog clusterId={id} vmware={vmware} close={close} />}
      </DialogButton>
      <span className="mm-dim">{words.summary(guarded, vmware.hosts.length)}</span>
    </>
  );
}

/** Chooses the hosts that take over from each other, and shows beforehand what that means for each VM. */
export function ProtectDialog({ clusterId, vmware, close }: ProtectDialogProps) {
  const call = useCall();
  const id = useId();
  const names = vmware.hosts.map(({ name }) => name);
  const now = vmware.hosts.flatMap(({ name, known }) => (known.protected ? name : []));
  const [wanted, setWanted] = useState(now.length === 0 ? names : now);
  const hosts = names.filter((name) => wanted.includes(name));
  const warnings = vmware.hosts.flatMap(({ name, state }) =>
    hosts.includes(name) ? vcenterWarnings(name, state?.vcenter) : [],
  );
  const submit = async (): Promise<boolean> => {
    await call('vmware.protect', { clusterId, hosts });
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={words.action(hosts.length)}
      size="medium"
      isDanger={hosts.length === 0}
      isDisabled={hosts.length + now.length === 0}
      submit={submit}
      close={close}
    >
      <FormGroup role="group" label={words.hosts} fieldId={id}>
        <div className="mm-checks">
          {names.map((name) => (
            <Checkbox
              key={name}
              label={name}
              isChecked={hosts.includes(name)}
              onChange={(on) => setWanted(on ? [...hosts, name] : hosts.filter((one) => one !== name))}
            />
          ))}
        </div>
        {hosts.length === 0 ? null : (
          <Button variant="link" isInline onClick={() => setWanted([])}>
            {words.none}
          </Button>
        )}
      </FormGroup>
      {warnings.map(({ host, title, cause, remedy }) => (
        <Alert key={host} variant="warning" isInline component="p" title={title}>
          {cause} {remedy}
        </Alert>
      ))}
      {vmware.hosts.some(({ known }) => known.workstation) ? <p>{words.workstation}</p> : null}
      {hosts.length === 0 ? <p>{words.off}</p> : <Preview vmware={vmware} chosen={wanted} />}
    </FormDialog>
  );
}

function Preview({ vmware: { hosts, vms }, chosen }: { vmware: ClusterVmware; chosen: readonly string[] }) {
  const rows = useMemo(() => {
    const all = hosts.map((host) => ({
      ...siteHostOf(host),
      protected: chosen.includes(host.name) || undefined,
    }));
    return vms
      .filter(({ host }) => chosen.includes(host.name))
      .map((vm) => ({ vm, ...vmPlaces(vm, all) }))
      .sort((a, b) => Number(a.hosts.length > 0) - Number(b.hosts.length > 0));
  }, [hosts, vms, chosen]);
  const can = rows.filter((row) => row.hosts.length > 0).length;
  const { columns } = words;
  return (
    <div className="mm-stack">
      <Status tone={can === rows.length ? 'ok' : 'warning'}>{words.verdict(can, rows.length)}</Status>
      <DataTable
        label={words.preview}
        rows={rows.length}
        columns={[[columns.vm, 25], [columns.host, 20], columns.places]}
      >
        {rows.slice(0, mostRows).map(({ vm, hosts: on, reasons }) => (
          <Tr key={`${vm.host.name} ${vm.vmx}`}>
            <Td dataLabel={columns.vm} modifier="breakWord">
              {vm.name}
            </Td>
            <Td dataLabel={columns.host} modifier="breakWord">
              {vm.host.name}
            </Td>
            <Td dataLabel={columns.places} modifier="breakWord">
              <Status tone={on.length === 0 ? 'warning' : 'ok'}>
                {on.length === 0 ? words.noHost : places.on(on)}
              </Status>
              {reasons.map((reason) => (
                <div key={reason} className="mm-because">
                  {reason}
                </div>
              ))}
            </Td>
          </Tr>
        ))}
      </DataTable>
      {rows.length > mostRows ? <p className="mm-dim">{words.more(rows.length - mostRows)}</p> : null}
      <p className="mm-dim">{words.room}</p>
    </div>
  );
}
