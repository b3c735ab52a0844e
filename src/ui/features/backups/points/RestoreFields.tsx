import { FormGroup } from '@patternfly/react-core';
import { useId } from 'react';
import { diskFormats } from '../../../../contract/backups/restoreTarget.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { texts } from '../texts/index.ts';
import { EsxiPlaceFields } from './EsxiPlaceFields.tsx';
import { isToEsxi } from './restoreForm.ts';
import { StartChoice } from './StartChoice.tsx';
import { StorageFields } from './StorageFields.tsx';
import type { RestoreFormState, RestoreSubject } from './useRestoreForm.ts';

const words = texts.restore;

interface FieldsProps {
  subject: RestoreSubject;
  form: RestoreFormState;
}

const bytesOf = ({ point }: RestoreSubject): number => point.disks.reduce((sum, { size }) => sum + size, 0);

/** The kinds of restore, and the fields of the one that is selected. */
export function RestoreFields({ subject, form }: FieldsProps) {
  const { kind, name } = form.values;
  return (
    <>
      <RadioGroup label={words.what}>
        {form.choices.map((each) => (
          <Radio
            key={each.kind}
            label={each.label}
            description={each.description}
            isChecked={kind === each.kind}
            isDisabled={each.isDisabled === true}
            onChange={() => form.setKind(each.kind)}
          />
        ))}
      </RadioGroup>
      {form.hasDisks ? <DiskChoice form={form} /> : null}
      {kind === 'new-vm' || kind === 'esxi-new-vm' ? (
        <TextField
          label={words.name}
          isRequired
          value={name}
          problem={form.problems.name}
          onChange={(value) => form.change({ name: value })}
        />
      ) : null}
      {kind === 'images' ? <FormatSelect subject={subject} form={form} /> : null}
      {form.canBePlaced ? (
        <HostSelect label={words.host} value={form.node} hosts={subject.hosts} onChange={form.setHost} />
      ) : null}
      <StorageFields subject={subject} form={form} />
      {form.hasFolder ? <Folder subject={subject} form={form} /> : null}
      {isToEsxi(kind) ? <EsxiPlaceFields place={form.esxi} needed={bytesOf(subject)} /> : null}
      {form.isToKvm ? <KvmFields subject={subject} form={form} /> : null}
      <Checkbox
        label={words.pastDamage}
        description={form.isRollback ? words.notPastDamage : words.pastDamageMeaning}
        isChecked={form.values.pastDamage === true}
        isDisabled={form.isRollback}
        onChange={(checked) => form.change({ pastDamage: checked || undefined })}
      />
    </>
  );
}

function DiskChoice({ form: { targets, values, change } }: Pick<FieldsProps, 'form'>) {
  const id = useId();
  const { disks } = values;
  return (
    <FormGroup role="group" label={words.disks} fieldId={`${id}-disks`}>
      <div className="mm-checks">
        {targets.map((target) => (
          <Checkbox
            key={target}
            label={target}
            isChecked={disks.includes(target)}
            onChange={(checked) =>
              change({ disks: targets.filter((each) => (each === target ? checked : disks.includes(each))) })
            }
          />
        ))}
      </div>
    </FormGroup>
  );
}

/** The format of disk images. Embedded hosts have no QEMU, which writes all formats but raw. */
function FormatSelect({ subject: { isEmbedded }, form }: FieldsProps) {
  const offered = diskFormats.filter((format) => !isEmbedded || format === 'raw');
  return (
    <SelectField
      label={words.format}
      value={form.values.format}
      options={offered.map((format) => [format, words.formats[format]])}
      onChange={(format) => form.change({ format })}
    >
      {isEmbedded ? <p className="mm-dim">{words.onlyRaw}</p> : null}
    </SelectField>
  );
}

/** Where on a Linux host the disks are written. */
function Folder({ subject, form }: FieldsProps) {
  const { clusterId, vm, point, isGone } = subject;
  const { hasKvmPlace } = platformAbilities(point);
  const isImages = form.values.kind === 'images';
  const isOptional = hasKvmPlace && !form.isRollback;
  const helpForVm = isOptional ? words.folderHelp(vm.name, isGone) : words.kvmFolderHelp;
  return (
    <FolderField
      on={{ clusterId, node: form.node }}
      needed={bytesOf(subject)}
      proposes={!hasKvmPlace}
      label={isImages ? words.imagesFolder : words.folder}
      isRequired={isImages || !isOptional}
      value={form.values.folder}
      problem={form.problems.folder}
      help={isImages ? words.imagesFolderHelp : helpForVm}
      onChange={(folder) => form.change({ folder })}
    />
  );
}

/** How a VM that is restored on KVM is connected and started. */
function KvmFields({ subject: { clusterId, vm, point, isEmbedded }, form }: FieldsProps) {
  const { node, networks, values } = form;
  return (
    <>
      {networks === undefined ? null : <NetworkFields on={{ clusterId, node }} form={networks} isShared />}
      <StartChoice
        value={values.start}
        keepsRunning={form.isRollback}
        isFromVault={point.seal !== undefined}
        staysOff={values.pastDamage === true}
        {...(form.isBesideVm ? { besides: vm.name } : {})}
        onChange={form.setStart}
      />
      {point.disks.some(({ encrypted }) => encrypted) ? (
        <Checkbox
          label={words.decrypt}
          description={words.decryptMeaning}
          isChecked={values.decrypt === true}
          onChange={(decrypt) => form.change({ decrypt })}
        />
      ) : null}
      {isEmbedded ? null : form.otherHost.fields}
    </>
  );
}
