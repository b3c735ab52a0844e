import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import {
  type LockProof,
  lockProofText,
  offers,
  type ProbeReport,
  probeSteps,
} from '../../../../contract/vmware/probe.ts';
import { type VmwareHostDialogProps } from '../../../components/dialogs/dialogProps.ts';
import { ViewDialog } from '../../../components/dialogs/ViewDialog.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { formatDuration } from '../../../components/format.ts';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { download } from '../../../components/lists/download.ts';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { probe as words } from '../texts/hosts.ts';
import { probeStatus } from './esxiStatus.ts';

const { columns } = words;
const tones = { passed: 'ok', failed: 'error', skipped: 'off' } as const;
const titles = new Map<string, string>(Object.entries(probeSteps));

/** What a host has proved, and what is offered for it as a result. */
export function ProbeDialog({ clusterId, host, close }: VmwareHostDialogProps) {
  const call = useCall();
  const { name, known } = host;
  const { probe } = known;
  const again = useAction(() => call('vmware.probe', { clusterId, name }));
  const { tone, word } = probeStatus(host);
  const isOpen = tone === 'working' || tone === 'waiting';
  const save = (): void =>
    download({
      name: `probe-${name}.json`,
      type: 'application/json',
      text: `${JSON.stringify(probe, null, 2)}\n`,
    });
  return (
    <ViewDialog title={words.title(name)} description={words.intro} close={close}>
      <div className="mm-stack">
        <div className="mm-bar">
          <Status tone={tone}>{word}</Status>
          <Button
            variant="secondary"
            size="sm"
            isDisabled={isOpen || again.pending}
            onClick={() => void again.run()}
          >
            {words.again}
          </Button>
          <Button variant="secondary" size="sm" isDisabled={probe === undefined} onClick={save}>
            {words.save}
          </Button>
          <span className="mm-dim">{words.saveHint}</span>
        </div>
        {again.error === null ? null : <ErrorNotice error={again.error} />}
        {probe === undefined ? <p>{words.none}</p> : <Report report={probe} />}
      </div>
    </ViewDialog>
  );
}

function Locks({ proof }: { proof: LockProof }) {
  // The answer to a reload reads like a fault even if all is well. It stays in the saved report.
  const tried = proof.tried && { ...proof.tried, reload: undefined };
  const { verdict, details } = lockProofText({ ...proof, tried });
  return (
    <div>
      <Status tone={proof.proved ? 'ok' : 'refused'}>{verdict}</Status>
      <div className="mm-because">{details}</div>
    </div>
  );
}

function Report({ report }: { report: ProbeReport }) {
  const { at, product, build, datastore, steps, locks = [] } = report;
  return (
    <>
      <div className="mm-bar">
        {(['backup', 'restore'] as const).map((use) => (
          <Status key={use} tone={offers(report, use) ? 'ok' : 'refused'}>
            {words.offered(words.uses[use], offers(report, use))}
          </Status>
        ))}
      </div>
      {locks.map((proof) => (
        <Locks key={proof.datastore} proof={proof} />
      ))}
      <DataTable
        label={columns.step}
        columns={[[columns.step, 40], columns.result, [columns.time, 'figure']]}
      >
        {steps.map(({ step, result, milliseconds, error }) => (
          <Tr key={step}>
            <Td dataLabel={columns.step}>{titles.get(step) ?? step}</Td>
            <Td dataLabel={columns.result} modifier="breakWord">
              <Status tone={tones[result]}>{words.results[result]}</Status>
              {error && (
                <div className="mm-because">{[error.message, error.cause, error.remedy].join(' ')}</div>
              )}
            </Td>
            <Td dataLabel={columns.time} className="mm-figure" modifier="nowrap">
              {result === 'skipped' ? '' : formatDuration(milliseconds)}
            </Td>
          </Tr>
        ))}
      </DataTable>
      <p className="mm-dim">
        {words.of(product, build, datastore)}, <Age at={at} />.{' '}
        {steps.some(({ result }) => result === 'skipped') ? words.skipped : ''}
      </p>
    </>
  );
}
