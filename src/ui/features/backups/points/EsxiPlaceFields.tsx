import { formatBytes } from '../../../../util/words.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { folders } from '../../kvm-place/texts.ts';
import { texts } from '../texts/index.ts';
import type { EsxiPlace } from './esxiRestore.ts';

const words = texts.restore.esxi;

/** `needed`: bytes. */
export function EsxiPlaceFields({ place, needed }: { place: EsxiPlace; needed: number }) {
  const { hosts, host, datastores, datastore, choose } = place;
  return (
    <div className="mm-halves">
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
      >
        <p className="mm-dim">{folders.needed(formatBytes(needed))}</p>
      </SelectField>
    </div>
  );
}
