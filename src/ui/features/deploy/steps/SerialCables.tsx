import { Button, FormGroup } from '@patternfly/react-core';
import { TrashIcon } from '@patternfly/react-icons';
import { useState } from 'react';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { useDeploy, useEditDraft } from '../DeployContext.tsx';
import { cableText } from '../draft/cableText.ts';
import { chosenCables } from '../draft/draft.ts';
import { texts } from '../texts/index.ts';

const words = texts.network.cables;

/** The serial ports of the hosts, and the cables between them. Not shown unless two hosts have a port. */
export function SerialCables() {
  const call = useCall();
  const draft = useDeploy((state) => state.draft);
  const facts = useDeploy((state) => state.facts);
  const edit = useEditDraft();
  const [spared, setSpared] = useState<readonly string[]>([]);
  const [foundNone, setFoundNone] = useState(false);
  const ports = draft.hostIds.flatMap((hostId) =>
    (facts[hostId]?.serialPorts ?? []).map(({ path, usedBy }) => ({
      hostId,
      port: path,
      usedBy,
      key: `${hostId} ${path}`,
    })),
  );
  const tried = ports.filter(({ usedBy, key }) => usedBy === undefined && !spared.includes(key));
  const find = useAction(async () => {
    const { cables } = await call('deploy.findCables', {
      ports: tried.map(({ hostId, port }) => ({ hostId, port })),
    });
    setFoundNone(cables.length === 0);
    edit((before) => ({ ...before, serialCables: cables }));
  });
  const hostsOf = (some: typeof ports): number => new Set(some.map(({ hostId }) => hostId)).size;
  if (hostsOf(ports) < 2) return null;
  return (
    <FormGroup label={words.title} role="group">
      <div className="mm-stack">
        <div className="mm-dim">{words.help}</div>
        <div>
          {ports.map(({ hostId, port, usedBy, key }) => (
            <Checkbox
              key={key}
              label={words.port(draft.nodeNames[hostId] ?? hostId, port, usedBy)}
              isDisabled={usedBy !== undefined || find.pending}
              isChecked={tried.some((one) => one.key === key)}
              onChange={(on) => setSpared(on ? spared.filter((one) => one !== key) : [...spared, key])}
            />
          ))}
        </div>
        <div className="mm-bar">
          <Button
            variant="secondary"
            size="sm"
            isDisabled={hostsOf(tried) < 2 || find.pending}
            isLoading={find.pending}
            onClick={() => void find.run()}
          >
            {words.find}
          </Button>
          {foundNone && !find.pending ? <Status tone="warning">{words.none}</Status> : null}
        </div>
        {find.error === null ? null : <ErrorNotice error={find.error} />}
        {chosenCables(draft).map((cable) => {
          const text = cableText(cable, draft);
          return (
            <div key={text} className="mm-bar">
              <Status tone="ok">{text}</Status>
              <Button
                variant="plain"
                size="sm"
                icon={<TrashIcon />}
                aria-label={words.remove(text)}
                onClick={() =>
                  edit((before) => ({
                    ...before,
                    serialCables: before.serialCables.filter((one) => one !== cable),
                  }))
                }
              />
            </div>
          );
        })}
      </div>
    </FormGroup>
  );
}
