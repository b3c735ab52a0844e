import { FormGroup } from '@patternfly/react-core';
import { useId, useState } from 'react';
import {
  type DiskFormat,
  diskFormats,
  type PointView,
  type RestoreStart,
} from '../../../../contract/backups/backupWork.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import type { ClusterVmware } from '../../../../health/site/vmware.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { formatSpan } from '../../../components/format.ts';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { NetworkFields } from '../../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { texts } from '../texts/index.ts';
import { EsxiPlaceFields } from './EsxiPlaceFields.tsx';
import { portGroupsOf, useEsxiPlace } from './esxiRestore.ts';
import { PointDoubts } from './PointDoubts.tsx';
import { RestoreNotes, useRestorePreview } from './RestoreNotes.tsx';
import { restoreChoices } from './restoreChoices.ts';
import {
  hasDiskChoice,
  hasPlaceChoice,
  isToEsxi,
  type RestoreForm,
  type RestoreProblems,
  readRestore,
} from './restoreForm.ts';
import { StartChoice } from './StartChoice.tsx';
import { useOtherHost } from './useOtherHost.tsx';

const words = texts.restore;

interface RestoreDialogProps {
  clusterId: string;
  vm: { uuid: string; name: string };
  repository: string;
  /** Where that repository is. */
  place: string;
  isEmbedded: boolean;
  point: PointView;
  /** True if no host has the VM any more. */
  isGone: boolean;
  /** The host that is responsible for the VM now. */
  keeper: string;
  /** The Linux host with the copy that is the VM. Only that one can roll it back. */
  holder?: string | undefined;
  hosts: readonly string[];
  vmware?: ClusterVmware | undefined;
  /** True if an ESXi host has the VM, and no Linux host. It cannot be rolled back there. */
  isOnEsxi?: boolean;
  /** True if it is down with its host, and nothing is known to tie it to that host. */
  mayStartElsewhere?: boolean;
  close: () => void;
}

/**
 * Rolls a VM back to a restore point, creates a second VM from it, or writes its disks to files. The tasks
 * show the progress.
 */
export function RestoreDialog(props: RestoreDialogProps) {
  const { clusterId, vm, repository, place, isEmbedded, point, isGone, keeper, hosts, close } = props;
  const { vmware, holder, isOnEsxi = false } = props;
  const id = useId();
  const call = useCall();
  const now = useNow();
  const moment = momentWord(point.at, now);
  const targets = point.disks.map(({ target }) => target);
  const { hasKvmPlace, restoresOnVmware } = platformAbilities(point);
  const original = vmware?.vms.find(({ uuid }) => uuid === vm.uuid);
  const esxi = useEsxiPlace(vmware, original);
  const networks = useNetworks(portGroupsOf(vmware, original), vmware?.settings.networks ?? {}, false);
  const kinds = restoreChoices({
    ...{ name: vm.name, isGone, isOnEsxi, moment, age: formatSpan(now - point.at) },
    esxi: restoresOnVmware ? esxi : undefined,
  });
  // What changes nothing that exists. A rollback discards what the VM has written since.
  const [selected, setSelected] = useState<{ kind: RestoreForm['kind']; isGone: boolean }>({
    kind: kinds.find(({ isDisabled }) => isDisabled !== true)?.kind ?? 'new-vm',
    isGone,
  });
  // If the VM turns up meanwhile, bringing it back would roll it back.
  const isUnsafe = selected.kind === 'in-place' && selected.isGone && !isGone;
  const kind = isUnsafe || !kinds.some((each) => each.kind === selected.kind) ? 'new-vm' : selected.kind;
  const choice = kinds.find((each) => each.kind === kind);
  const isToKvm = kind === 'in-place' || kind === 'new-vm';
  const hasNetworks = !hasKvmPlace && isToKvm;
  /** Null until the admin selects it. */
  const [chosenStart, setStart] = useState<RestoreStart | null>(null);
  // A copy may have the IP address of the VM, and do its work a second time.
  const start = chosenStart ?? (kind === 'new-vm' && !isGone ? 'no' : 'when-complete');
  const [form, setForm] = useState<Omit<RestoreForm, 'kind' | 'start'>>({
    disks: targets,
    name: words.nameOfNew(vm.name),
    folder: '',
    format: 'raw',
  });
  const [chosenHost, setHost] = useState<string>();
  const [problems, setProblems] = useState<RestoreProblems>({});
  const change = (part: Partial<typeof form>) => {
    setForm((now) => ({ ...now, ...part }));
    setProblems({});
  };
  const { disks, name, folder, format } = form;
  const of = { targets, isGone, needsFolder: !hasKvmPlace };
  const canBePlaced = hasPlaceChoice({ kind }, of);
  const hasDisks = hasDiskChoice({ kind }, of);
  const isRollback = kind === 'in-place' && !isGone;
  const needed = point.disks.reduce((sum, { size }) => sum + size, 0);
  const { needs } = point;
  const isNew = !isGone || kind === 'new-vm';
  // Without an answer, the admin chooses the host.
  const { answer } = useAnswer(
    () => needs && call('backups.restoreHost', { clusterId, vm, isNew, needs, repository }),
    `${isNew} ${point.name}`,
  );
  const best = answer?.host ?? null;
  const isBest = kind !== 'images' && best !== null && hosts.includes(best);
  const host = chosenHost ?? (isBest ? best : keeper);
  const node = canBePlaced ? host : ((isToEsxi(kind) ? vmware?.keeper?.name : holder) ?? keeper);
  const otherHost = useOtherHost(vm.uuid);
  const read = readRestore(
    { ...form, ...otherHost.chosen, kind, start, esxi: { host: esxi.host, datastore: esxi.datastore } },
    of,
  );
  const preview = useRestorePreview(
    'value' in read
      ? { clusterId, node, folder: place, vm: vm.uuid, point: point.name, to: read.value }
      : null,
  );
  otherHost.learn(preview.lacking);
  const notes = [...preview.notes, ...(isToKvm ? otherHost.notes : [])];
  // These make another copy outdated, and only the preview says which. One that merely fails must not prevent a rescue.
  const awaitsPreview =
    (preview.isPending || preview.error?.kind === 'conflict') &&
    (kind === 'in-place' || kind === 'esxi-in-place');
  const submit = async () => {
    if ('problems' in read) {
      setProblems(read.problems);
      return false;
    }
    const changed = hasNetworks ? networks.read() : {};
    if (changed === undefined) return false;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    const request = {
      kind: 'restore' as const,
      vm,
      repository,
      point: point.name,
      to: read.value,
      generation: preview.generation,
    };
    await call('backups.ask', { clusterId, node, request });
    return true;
  };
  return (
    <FormDialog
      title={words.title(vm.name, moment)}
      action={choice?.action ?? ''}
      size="medium"
      isDanger={isRollback}
      isDisabled={awaitsPreview || choice?.isDisabled === true || (hasDisks && disks.length === 0)}
      notice={{ label: words.notes, content: <RestoreNotes point={point} preview={{ ...preview, notes }} /> }}
      submit={submit}
      close={close}
    >
      <PointDoubts point={point} />
      {props.mayStartElsewhere === true ? (
        <Status tone="warning">{words.mayStartElsewhere(vm.name)}</Status>
      ) : null}
      <RadioGroup label={words.what}>
        {kinds.map((each) => (
          <Radio
            key={each.kind}
            label={each.label}
            description={each.description}
            isChecked={kind === each.kind}
            isDisabled={each.isDisabled === true}
            onChange={() => {
              setSelected({ kind: each.kind, isGone });
              setProblems({});
            }}
          />
        ))}
      </RadioGroup>
      {hasDisks ? (
        <FormGroup role="group" label={words.disks} fieldId={`${id}-disks`}>
          <div className="mm-checks">
            {targets.map((target) => (
              <Checkbox
                key={target}
                label={target}
                isChecked={disks.includes(target)}
                onChange={(checked) =>
                  change({
                    disks: targets.filter((each) => (each === target ? checked : disks.includes(each))),
                  })
                }
              />
            ))}
          </div>
        </FormGroup>
      ) : null}
      {kind === 'new-vm' || kind === 'esxi-new-vm' ? (
        <TextField
          label={words.name}
          isRequired
          value={name}
          problem={problems.name}
          onChange={(value) => change({ name: value })}
        />
      ) : null}
      {kind === 'images' ? (
        <FormatSelect value={format} onlyRaw={isEmbedded} onChange={(value) => change({ format: value })} />
      ) : null}
      {canBePlaced ? (
        <>
          <HostSelect label={words.host} value={host} hosts={hosts} onChange={setHost} />
          <FolderField
            on={{ clusterId, node }}
            needed={needed}
            proposes={!hasKvmPlace}
            label={kind === 'images' ? words.imagesFolder : words.folder}
            isRequired={kind === 'images' || !hasKvmPlace}
            value={folder}
            problem={problems.folder}
            help={
              kind === 'images'
                ? words.imagesFolderHelp
                : hasKvmPlace
                  ? words.folderHelp(vm.name, isGone)
                  : words.kvmFolderHelp
            }
            onChange={(value) => change({ folder: value })}
          />
        </>
      ) : null}
      {isToEsxi(kind) ? <EsxiPlaceFields place={esxi} needed={needed} /> : null}
      {hasNetworks ? <NetworkFields on={{ clusterId, node }} form={networks} isShared /> : null}
      {!isToKvm ? null : (
        <StartChoice
          value={start}
          keepsRunning={isRollback}
          isFromVault={point.seal !== undefined}
          {...(kind === 'new-vm' && !isGone ? { besides: vm.name } : {})}
          onChange={setStart}
        />
      )}
      {isToKvm && point.disks.some(({ encrypted }) => encrypted) ? (
        <Checkbox
          label={words.decrypt}
          description={words.decryptMeaning}
          isChecked={form.decrypt === true}
          onChange={(decrypt) => change({ decrypt })}
        />
      ) : null}
      {isToKvm && !isEmbedded ? otherHost.fields : null}
    </FormDialog>
  );
}

interface FormatSelectProps {
  value: DiskFormat;
  /** Embedded hosts have no QEMU, which writes the other formats. */
  onlyRaw: boolean;
  onChange: (format: DiskFormat) => void;
}

/** The format of disk images. */
function FormatSelect({ value, onlyRaw, onChange }: FormatSelectProps) {
  const offered = diskFormats.filter((format) => !onlyRaw || format === 'raw');
  return (
    <SelectField
      label={words.format}
      value={value}
      options={offered.map((format) => [format, words.formats[format]])}
      onChange={onChange}
    >
      {onlyRaw ? <p className="mm-dim">{words.onlyRaw}</p> : null}
    </SelectField>
  );
}
