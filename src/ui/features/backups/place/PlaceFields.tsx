import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { splitPasted } from '../../host-connection/addressForm.ts';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { texts } from '../texts/index.ts';
import { DiskFields } from './DiskFields.tsx';
import type { PlaceForm, PlaceProblems } from './placeForm.ts';

const words = texts.place;

interface PlaceFieldsProps {
  clusterId: string;
  /** The host whose folders are offered. */
  hostId: string;
  isRecovery: boolean;
  form: PlaceForm;
  problems: PlaceProblems;
  /** Names of backup disks that already are repositories. */
  takenDisks: readonly string[];
  /** Embedded hosts cannot reach other machines, and have no disks for backups. */
  isEmbedded: boolean;
  /** True if several hosts must reach it. Only then can Pacemaker mount a disk for it. */
  isShared: boolean;
  change: (part: Partial<PlaceForm>) => void;
}

const kinds: PlaceForm['kind'][] = ['folder', 'disk', 'machine'];

/** Asks where to create a repository. */
export function PlaceFields(props: PlaceFieldsProps) {
  const { clusterId, hostId, isRecovery, takenDisks, form, problems, isEmbedded, isShared, change } = props;
  const here = isRecovery ? words.folderToOpen : isShared ? words.folderHere : words.folderHereAlone;
  const isMachine = form.kind === 'machine';
  const folder = {
    label: words.folder,
    isRequired: true,
    value: form.folder,
    problem: problems.folder,
    onChange: (value: string) => change({ folder: value }),
  };
  return (
    <>
      {isEmbedded ? null : (
        <RadioGroup label={words.where} className="mm-kinds mm-across">
          {kinds
            .filter((kind) => isShared || kind !== 'disk')
            .map((kind) => (
              <Radio
                key={kind}
                {...(!isShared && kind === 'folder' ? words.folderAlone : words.kinds[kind])}
                isChecked={form.kind === kind}
                onChange={() => change({ kind })}
              />
            ))}
        </RadioGroup>
      )}
      {isMachine ? (
        <>
          <div className="mm-pair-of-fields">
            <TextField
              label={words.address}
              isRequired
              value={form.address}
              problem={problems.address}
              help={words.addressHelp}
              onChange={(address) => change({ address })}
              onBlur={() => change(splitPasted(form.address))}
            />
            <TextField {...folder} help={words.folderThere} />
          </div>
          <div className="mm-pair-of-fields">
            <TextField
              label={words.user}
              value={form.user}
              problem={problems.user}
              help={words.userHelp}
              onChange={(user) => change({ user })}
            />
            <TextField
              label={words.port}
              value={form.port}
              problem={problems.port}
              help={words.portHelp}
              onChange={(port) => change({ port })}
            />
          </div>
        </>
      ) : form.kind === 'disk' ? (
        <DiskFields
          clusterId={clusterId}
          form={form}
          problems={problems}
          taken={takenDisks}
          change={change}
        />
      ) : (
        <FolderField
          {...folder}
          on={{ hostId }}
          use={isRecovery ? 'restore' : 'backups'}
          proposes={!isShared || isRecovery}
          help={isEmbedded ? words.folderEmbedded : here}
        />
      )}
    </>
  );
}
