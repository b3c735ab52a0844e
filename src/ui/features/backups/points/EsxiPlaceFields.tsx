import { FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useId } from 'react';
import { formatBytes } from '../../../../util/words.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { texts } from '../texts/index.ts';
import type { EsxiPlace } from './esxiRestore.ts';

const words = texts.restore.esxi;

export function EsxiPlaceFields({
  place: { hosts, host, datastores, datastore, choose },
}: {
  place: EsxiPlace;
}) {
  const id = useId();
  return (
    <>
      <HostSelect
        label={words.host}
        value={host}
        hosts={hosts}
        onChange={(value) => choose({ host: value })}
      />
      <FormGroup label={words.datastore} fieldId={id}>
        <FormSelect
          id={id}
          value={datastore}
          onChange={(_event, value) => choose({ host, datastore: value })}
        >
          {datastores.map((each) => (
            <FormSelectOption
              key={each.id}
              value={each.id}
              label={words.room(each.name, formatBytes(each.free))}
            />
          ))}
        </FormSelect>
      </FormGroup>
    </>
  );
}
