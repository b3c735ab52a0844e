import { Button, FormGroup, List, ListItem } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { FoundEsxi } from '../../../../contract/console-api/calls/vmwareCalls.ts';
import { siteAbilities } from '../../../../health/site/abilities.ts';
import { type Cluster, selectClusters } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { LongTextField } from '../../../components/fields/LongTextField.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useFields } from '../../../components/fields/useFields.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { navigate, useRoute } from '../../../routes/useRoute.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { keyStays, screen, setUp, setUpWorkstation } from '../texts/hosts.ts';
import { type EsxiFields, isSameHost, proposeFields, readFields } from './esxiForm.ts';

const wordsFor = ({ workstation }: FoundEsxi): typeof setUp =>
  workstation === undefined ? setUp : setUpWorkstation(workstation.user);

/** Opens on any screen when a host that the admin has added turns out to be an ESXi host, or after a login to Workstation. */
export function FoundEsxiDialog() {
  const call = useCall();
  const all = useConsole((state) => state.foundEsxi);
  const clusters = useConsole(selectClusters).filter(({ id, viewFrom }) => id !== null && !viewFrom.embedded);
  // One that has waited must not cover the dialog that sets up the Linux host.
  const [waited, setWaited] = useState<readonly string[]>([]);
  const fresh = all.find(({ id }) => !waited.includes(id));
  if (fresh !== undefined && clusters.length === 0) setWaited([...waited, fresh.id]);
  const { run: forget, error } = useAction(({ id }: FoundEsxi) => call('vmware.dismiss', { foundId: id }));
  const shown = all.map((found) => {
    if (found === fresh)
      return <SetUp key={found.id} found={found} clusters={clusters} close={() => void forget(found)} />;
    const words = wordsFor(found);
    return (
      waited.includes(found.id) && (
        <div key={found.id} className="mm-panel mm-bar mm-above" role="status">
          <Status tone="waiting">
            {words.title(found.address)}. {clusters.length === 0 ? words.needsLinux : ''}
          </Status>
          <DialogButton text={words.addIt} size="sm" isOffered={clusters.length > 0}>
            {(close) => <SetUp found={found} clusters={clusters} close={close} />}
          </DialogButton>
          <Button variant="link" isInline onClick={() => void forget(found)}>
            {words.forget}
          </Button>
        </div>
      )
    );
  });
  return [...shown, <ErrorNotice key="error" error={error} />];
}

function SetUp({
  found,
  clusters,
  close,
}: {
  found: FoundEsxi;
  clusters: readonly Cluster[];
  close: () => void;
}) {
  const call = useCall();
  const id = useId();
  const route = useRoute();
  const words = wordsFor(found);
  const { workstation } = found;
  const vmware = useConsole(selectVmware);
  // As it was at first: the host becomes known while it is being added.
  const [knownIn] = useState(
    () =>
      new Map(
        clusters.map(({ key }) => [key, vmware[key]?.settings.hosts.find((host) => isSameHost(found, host))]),
      ),
  );
  const [key, setKey] = useState<string>();
  const cluster =
    clusters.find((each) => (key === undefined ? knownIn.get(each.key) !== undefined : each.key === key)) ??
    clusters.find((each) => route.screen === 'cluster' && each.key === route.key) ??
    clusters[0];
  const known = knownIn.get(cluster?.key ?? '');
  const userBefore = known?.workstation?.user;
  const { fields: typed, setProblems, bind } = useFields(proposeFields(found, known));
  const fields = { ...typed, ...(known && { name: known.name }) };
  const field = (key: keyof EsxiFields) => ({ ...bind(key), label: words[key], isRequired: true });
  const submit = async (): Promise<boolean> => {
    const read = readFields(fields, workstation !== undefined);
    if ('problems' in read) setProblems(read.problems);
    if ('problems' in read || cluster === undefined) return false;
    await call('vmware.add', { clusterId: cluster.id ?? '', foundId: found.id, ...read.value });
    navigate({ screen: 'cluster', key: cluster.key, tab: 'vmware' });
    return true;
  };
  return (
    <FormDialog
      title={words.title(found.address)}
      description={known === undefined ? words.intro : words.known(known.name, cluster?.name ?? '')}
      action={known === undefined ? words.action : words.again}
      size="medium"
      submit={submit}
      close={close}
    >
      <div className="mm-esxi-fields">
        <SelectField
          label={words.cluster}
          value={cluster?.key ?? ''}
          options={clusters.map((site) => [
            site.key,
            siteAbilities(site).hasQuorum ? site.name : words.alone(site.name),
          ])}
          onChange={setKey}
        />
        {known === undefined ? <TextField {...field('name')} /> : <span />}
        <TextField {...field('address')} help={words.addressHelp} />
        <div className="mm-esxi-fields">
          <TextField {...field('sshPort')} />
          {workstation === undefined ? <TextField {...field('apiPort')} /> : null}
        </div>
      </div>
      {workstation === undefined ? null : <LongTextField help={words.foldersHelp} {...field('folders')} />}
      <FormGroup role="group" label={words.plan} fieldId={`${id}-plan`}>
        <List className="mm-esxi-plan">
          {words.steps(found.fingerprint).map((step) => (
            <ListItem key={step}>{step}</ListItem>
          ))}
        </List>
      </FormGroup>
      <p>{words.undo}</p>
      {userBefore === undefined || userBefore === workstation?.user ? null : (
        <Status tone="warning">{keyStays(userBefore)}</Status>
      )}
      <Status tone="info">{screen.untried}</Status>
    </FormDialog>
  );
}
