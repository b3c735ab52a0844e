import { FormGroup } from '@patternfly/react-core';
import { useState } from 'react';
import type { CallOutput } from '../../../../contract/console-api/consoleApi.ts';
import type { ClusterChange } from '../../../../contract/deployment/change.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import type { SiteDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { AddHostDialog } from '../../host-connection/AddHostDialog.tsx';
import { texts } from '../texts/index.ts';
import { ChangePreviewDialog, Waiting } from './ChangePreviewDialog.tsx';
import type { ChangeKind } from './changeDraft.ts';
import { useFencingChoices } from './useFencingChoices.tsx';
import { useNewHost } from './useNewHost.tsx';

const words = texts.change;

interface ChangeDialogProps extends SiteDialogProps {
  kind: ChangeKind;
  /** The host that is to leave. */
  node?: string;
}

export const ChangeButton = ({ kind, clusterId }: Omit<ChangeDialogProps, 'close'>) => (
  <DialogButton text={texts.actions[kind]} size="sm">
    {(close) => <ChangeDialog kind={kind} clusterId={clusterId} close={close} />}
  </DialogButton>
);

/** Changes the hosts, the witness or the fencing of a running cluster: first the choices, then the preview. */
export function ChangeDialog(props: ChangeDialogProps) {
  const { kind, clusterId, close } = props;
  const call = useCall();
  const { answer, error, again } = useAnswer(() => call('deploy.choices', { clusterId }), clusterId);
  if (answer === null) return <Waiting title={texts.actions[kind]} {...{ error, again, close }} />;
  return <Choices {...props} {...answer} />;
}

function Choices(props: ChangeDialogProps & CallOutput<'deploy.choices'>) {
  const { kind, node, clusterId, spec, unfinished, close } = props;
  const connections = useConsole((state) => state.connections);
  const isAway = (hostId: string): boolean =>
    !['online', 'version-mismatch'].includes(connections[hostId]?.state ?? '');
  const away = spec.hosts.filter(({ hostId }) => isAway(hostId)).map(({ nodeName }) => nodeName);
  const needsLeaver = kind === 'replaceHost' || kind === 'removeHost';
  const needsNewHost = kind === 'replaceHost' || kind === 'addHost';
  const isAboutFencing = !needsLeaver && !needsNewHost && kind !== 'finishChange';
  const [leaving, setLeaving] = useState(node === undefined ? away.slice(0, needsLeaver ? 1 : 0) : [node]);
  const [showsFencing, setShowsFencing] = useState(isAboutFencing);
  const [showsProblems, setShowsProblems] = useState(false);
  const [isConnecting, setIsConnecting] = useState(false);
  // Nothing has to be chosen to finish a change, or to remove the host whose menu this is.
  const [previewed, setPreviewed] = useState<ClusterChange | null>(
    node === undefined ? (kind === 'finishChange' ? {} : null) : { remove: [node] },
  );
  const newHost = useNewHost(spec, { leaving, showsProblems, connectAnother: () => setIsConnecting(true) });
  const { add } = newHost;
  const hosts = [
    ...spec.hosts.filter(({ nodeName }) => !leaving.includes(nodeName)),
    ...(add ? [add.host] : []),
  ];
  const fencing = useFencingChoices(spec, hosts, { isShown: showsFencing, showsProblems });
  const change = { ...(leaving.length > 0 && { remove: leaving }), ...(add && { add }), ...fencing.change };
  const lacksLeaver = needsLeaver && leaving.length === 0;
  const isUnchanged = isAboutFencing && fencing.change !== null && Object.keys(change).length === 0;

  if (isConnecting) return <AddHostDialog close={() => setIsConnecting(false)} />;
  const title = texts.actions[kind];
  if (previewed !== null)
    return (
      <ChangePreviewDialog
        {...{ title, clusterId, close }}
        change={previewed}
        edit={() => setPreviewed(null)}
      />
    );
  const submit = async () => {
    setShowsProblems(true);
    if (newHost.isValid && fencing.change !== null && !lacksLeaver && !isUnchanged) setPreviewed(change);
    return false;
  };
  const offered = needsLeaver
    ? spec.hosts.map(({ nodeName }) => nodeName)
    : [...new Set([...away, ...leaving])];
  return (
    <FormDialog
      {...{ title, submit, close }}
      description={unfinished === undefined ? words.intro : words.unfinished(unfinished)}
      action={words.preview}
      size="medium"
      isDisabled={needsNewHost && add === undefined}
    >
      {offered.length === 0 ? null : (
        <FormGroup label={needsLeaver ? words.leaving : words.gone} role="group">
          {offered.map((name) => (
            <Checkbox
              key={name}
              label={away.includes(name) ? words.notOnline(name) : name}
              isChecked={leaving.includes(name)}
              onChange={(leaves) =>
                setLeaving([...leaving.filter((one) => one !== name), ...(leaves ? [name] : [])])
              }
            />
          ))}
          {showsProblems && lacksLeaver ? (
            <div className="mm-field-problem">{words.chooseLeaving}</div>
          ) : null}
        </FormGroup>
      )}
      {needsNewHost || kind === 'finishChange' ? newHost.fields : null}
      {isAboutFencing ? null : (
        <Checkbox label={words.alsoFencing} isChecked={showsFencing} onChange={setShowsFencing} />
      )}
      {fencing.fields}
      {showsProblems && isUnchanged ? <div className="mm-field-problem">{words.unchanged}</div> : null}
    </FormDialog>
  );
}
