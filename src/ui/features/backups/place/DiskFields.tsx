import { Alert, Spinner } from '@patternfly/react-core';
import type { SharedDisk } from '../../../../contract/backups/backupDisk.ts';
import { formatBytes } from '../../../../util/words.ts';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Nothing } from '../../../components/layout/Nothing.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { confirmationOf, type PlaceForm, type PlaceProblems } from './placeForm.ts';

const words = texts.disk;

interface DiskFieldsProps {
  clusterId: string;
  form: PlaceForm;
  problems: PlaceProblems;
  /** Names of backup disks that already are repositories. */
  taken: readonly string[];
  change: (part: Partial<PlaceForm>) => void;
}

/** Selects the disk for backups, and asks the admin to type a word before Minime uses it. */
export function DiskFields({ clusterId, form, problems, taken, change }: DiskFieldsProps) {
  const call = useCall();
  const { answer, error, again } = useAnswer(() => call('backups.disks', { clusterId }), clusterId);
  if (error !== null) return <ErrorNotice error={error} retry={{ label: words.lookAgain, run: again }} />;
  if (answer === null) return <Spinner size="lg" aria-label={words.looking} />;
  const free = answer.disks.filter(({ name }) => name === undefined || !taken.includes(name));
  if (free.length === 0) return <Nothing title={words.none}>{words.noneHint}</Nothing>;
  const { disk } = form;
  const word = disk === null ? null : confirmationOf(disk);
  return (
    <>
      <RadioGroup label={words.title} isRequired className="mm-kinds mm-across">
        {free.map((each) => (
          <Radio
            key={each.device}
            label={`${shortName(each)}, ${formatBytes(each.size)}`}
            description={words.holds[each.holds]}
            isChecked={disk?.device === each.device}
            onChange={() => change({ disk: each, confirmed: '' })}
          />
        ))}
      </RadioGroup>
      {problems.disk === undefined ? null : (
        <Alert variant="danger" isInline isPlain component="p" title={problems.disk} />
      )}
      {disk === null || word === null ? null : (
        <div className="mm-pair-of-fields">
          <Alert
            variant={disk.holds === 'nothing' ? 'danger' : 'warning'}
            isInline
            component="p"
            title={words.warning[disk.holds].title(shortName(disk))}
          >
            {words.warning[disk.holds].text}
          </Alert>
          <TextField
            label={words.type(word)}
            isRequired
            value={form.confirmed}
            problem={problems.confirmed}
            onChange={(confirmed) => change({ confirmed })}
          />
        </div>
      )}
    </>
  );
}

const shortName = ({ device }: SharedDisk): string => device.split('/').at(-1) ?? device;
