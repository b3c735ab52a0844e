import { selectFreeHosts } from '../../../../health/site/clusters.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { type DeployDraft } from '../draft/draft.ts';
import { texts } from '../texts/index.ts';

const words = texts.fencing;

interface WitnessFieldsProps {
  draft: DeployDraft;
  problem: string | undefined;
  change: (more: Partial<DeployDraft>) => void;
}

export function WitnessFields({ draft: { hostIds, witness, fencing }, problem, change }: WitnessFieldsProps) {
  const entries = useConsole((state) => state.entries);
  const machines = useConsole(selectFreeHosts).filter(
    ({ id, embedded }) => !embedded && !hostIds.includes(id),
  );
  const choose = (name: string) => {
    const hostId = machines.find((each) => each.name === name)?.id;
    change(
      hostId === undefined
        ? { witness: undefined }
        : {
            witness: { hostId, address: entries[hostId]?.address ?? '' },
            fencing: fencing === 'manual' ? 'sbd-watchdog' : fencing,
          },
    );
  };
  return (
    <>
      <HostSelect
        label={words.witness}
        none={words.noWitness}
        hosts={machines.map(({ name }) => name)}
        value={machines.find(({ id }) => id === witness?.hostId)?.name ?? witness?.address ?? ''}
        onChange={choose}
      />
      {witness === undefined ? (
        <p className="mm-dim">{words.witnessHelp}</p>
      ) : (
        <TextField
          label={words.witnessAddress}
          isRequired
          value={witness.address}
          problem={problem}
          onChange={(address) => change({ witness: { ...witness, address } })}
        />
      )}
    </>
  );
}
