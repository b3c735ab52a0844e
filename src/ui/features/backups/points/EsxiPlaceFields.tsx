import { formatBytes } from '../../../../util/words.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { texts } from '../texts/index.ts';
import type { EsxiPlace } from './esxiRestore.ts';

const words = texts.restore.esxi;

export function EsxiPlaceFields({
  place: { hosts, host, datastores, datastore, choose },
}: {
  place: EsxiPlace;
}) {
  return (
    <>
      <HostSelect
        label={words.host}
        value={host}
        hosts={hosts}
        onChange={(value) => choose({ host: value })}
      />
      <SelectField
        label={words.datastore}
        value={datastore}
        options={datastores.map((each) => [each.id, words.room(each.name, formatBytes(each.free))])}
        onChange={(value) => choose({ host, datastore: value })}
      />
    </>
  );
}
