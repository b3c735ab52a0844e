import { FormGroup, Radio } from '@patternfly/react-core';
import { useId } from 'react';
import { TextField } from '../../../components/fields/TextField.tsx';
import { splitPasted } from '../../host-connection/addressForm.ts';
import { texts } from '../texts/index.ts';
import { DiskFields } from './DiskFields.tsx';
import type { PlaceForm, PlaceProblems } from './placeForm.ts';

const words = texts.place;

interface PlaceFieldsProps {
  clusterId: string;
  form: PlaceForm;
  problems: PlaceProblems;
  /** Names of backup disks that already are repositories. */
  takenDisks: readonly string[];
  /** Embedded hosts cannot reach other machines, and have no disks for backups. */
  isEmbedded: boolean;
  /** A single host has no disks that Pacemaker mounts. */
  isAlone: boolean;
  change: (part: Partial<PlaceForm>) => void;
}

const kinds: PlaceForm['kind'][] = ['folder', 'disk', 'machine'];

/** Asks where to create a repository. */
export function PlaceFields({
  clusterId,
  takenDisks,
  form,
  problems,
  isEmbedded,
  isAlone,
  change,
}: PlaceFieldsProps) {
  const id = useId();
  const isMachine = form.kind === 'machine';
  return (
    <>
      {isEmbedded ? null : (
        <FormGroup role="radiogroup" className="mm-kinds" label={words.where} fieldId={id}>
          {kinds
            .filter((kind) => !isAlone || kind !== 'disk')
            .map((kind) => (
              <Radio
                key={kind}
                id={`${id}-${kind}`}
                name={id}
                {...(isAlone && kind === 'folder' ? words.folderAlone : words.kinds[kind])}
                isChecked={form.kind === kind}
                onChange={() => change({ kind })}
              />
            ))}
        </FormGroup>
      )}
      {isMachine ? (
        <>
          <TextField
            label={words.address}
            isRequired
            value={form.address}
            problem={problems.address}
            help={words.addressHelp}
            onChange={(address) => change({ address })}
            onBlur={() => change(splitPasted(form.address))}
          />
          <div className="mm-halves">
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
      ) : null}
      {form.kind === 'disk' ? (
        <DiskFields
          clusterId={clusterId}
          form={form}
          problems={problems}
          taken={takenDisks}
          change={change}
        />
      ) : (
        <TextField
          label={words.folder}
          isRequired
          value={form.folder}
          problem={problems.folder}
          help={
            isEmbedded
              ? words.folderEmbedded
              : isMachine
                ? words.folderThere
                : isAlone
                  ? words.folderHereAlone
                  : words.folderHere
          }
          onChange={(folder) => change({ folder })}
        />
      )}
    </>
  );
}
