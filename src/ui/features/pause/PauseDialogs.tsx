import { useState } from 'react';
import { longestPauseMinutes, theWitness, usualPauseMinutes } from '../../../contract/cluster/pause.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import type { ClusterDialogProps } from '../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useWholeNumber } from '../../components/fields/useWholeNumber.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

export function PauseDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const words = texts.pause;
  const call = useCall();
  const { number: minutes, field } = useWholeNumber(usualPauseMinutes, 1, longestPauseMinutes);
  const silent = silentHosts(cluster);
  const { without, bind } = useWithout(silent);
  const submit = async () =>
    minutes !== undefined && show(await call('ha.pause', { clusterId, minutes, without }));
  return (
    <FormDialog
      title={words.title(cluster.name)}
      action={words.action}
      size="medium"
      isDisabled={minutes === undefined}
      submit={submit}
      close={close}
    >
      <ul className="mm-certain">
        {words.meaning.map((text) => (
          <li key={text}>{text}</li>
        ))}
      </ul>
      <p>{words.waits}</p>
      <TextField label={words.minutes} help={words.minutesHelp} {...field} />
      {silent.map((name) => (
        <Checkbox key={name} label={words.without(name)} description={words.withoutHelp} {...bind(name)} />
      ))}
    </FormDialog>
  );
}

export function ResumeDialog({ cluster, clusterId, close }: ClusterDialogProps) {
  const words = texts.resume;
  const call = useCall();
  const silent = silentHosts(cluster).filter((name) => cluster.view.pause?.without.includes(name) !== true);
  const { without, bind } = useWithout([...silent, theWitness]);
  return (
    <FormDialog
      title={words.title(cluster.name)}
      action={words.action}
      size="medium"
      submit={async () => show(await call('ha.resume', { clusterId, without }))}
      close={close}
    >
      <p>{words.meaning}</p>
      {silent.map((name) => (
        <Checkbox key={name} label={words.without(name)} description={words.withoutHelp} {...bind(name)} />
      ))}
      {/* Only two hosts can have a witness, and a stopped engine does not tell whether they do. */}
      {cluster.hosts.length === 2 ? (
        <Checkbox label={words.withoutWitness} description={words.withoutWitnessHelp} {...bind(theWitness)} />
      ) : null}
    </FormDialog>
  );
}

function show({ operationId }: { operationId: string }): true {
  navigate({ screen: 'activity', operationId });
  return true;
}

const silentHosts = ({ hosts }: Cluster): string[] =>
  hosts.filter(({ host }) => host?.freshness !== 'live').map(({ name }) => name);

/** What the admin has ticked. A host that returns meanwhile is no longer offered, and no longer left out. */
function useWithout(offered: readonly string[]) {
  const [ticked, setTicked] = useState<readonly string[]>([]);
  const bind = (name: string) => ({
    isChecked: ticked.includes(name),
    onChange: (isChecked: boolean) =>
      setTicked(isChecked ? [...ticked, name] : ticked.filter((other) => other !== name)),
  });
  return { without: ticked.filter((name) => offered.includes(name)), bind };
}
