import { formatBytes } from '../../../../util/words.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { texts } from '../texts/index.ts';
import type { Storage } from './restoreForm.ts';
import type { RestoreFormState, RestoreSubject } from './useRestoreForm.ts';

const words = texts.restore.storage;

/** Whether the disks of a VM become files, new volumes of a pool, or overwrite block devices. */
export function StorageFields({ subject, form }: { subject: RestoreSubject; form: RestoreFormState }) {
  const { pools, values, storage, overwritten } = form;
  if (pools === undefined) return null;
  const disks = subject.point.disks.filter(({ target }) => !form.hasDisks || values.disks.includes(target));
  const options: [Storage, string][] = [
    ['default', form.isRollback ? words.besidePresent : words.asBefore],
    ...(form.isRollback ? [['folder', words.folder] satisfies [Storage, string]] : []),
    ...pools.map(({ name, free }): [Storage, string] => [
      `pool:${name}`,
      words.pool(name, formatBytes(free)),
    ]),
    ['devices', words.devices],
  ];
  return (
    <>
      <SelectField
        label={words.title}
        value={values.storage ?? 'default'}
        options={options}
        onChange={(to) => storage.change({ storage: to })}
      />
      {values.storage === 'devices'
        ? disks.map(({ target, size }) => (
            <TextField
              key={target}
              label={words.deviceFor(target)}
              value={values.devices?.[target] ?? ''}
              problem={form.problems.devices?.[target]}
              help={words.deviceHelp(formatBytes(size), disks.length > 1)}
              onChange={(path) => storage.change({ devices: { ...values.devices, [target]: path } })}
            />
          ))
        : null}
      {overwritten.length === 0 ? null : (
        <Checkbox
          label={words.confirm(overwritten, form.node)}
          description={words.confirmMeaning}
          isChecked={storage.isConfirmed}
          onChange={storage.confirm}
        />
      )}
    </>
  );
}
