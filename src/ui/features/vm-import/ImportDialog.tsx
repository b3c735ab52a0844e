import { Fragment, useState } from 'react';
import { MinimeError } from '../../../contract/errors.ts';
import {
  type ImportedVm,
  memoryIn,
  type VmImport,
  vmImportSchema,
} from '../../../contract/vmware/vmImport.ts';
import { GiB } from '../../../util/units.ts';
import { formatBytes } from '../../../util/words.ts';
import { type ClusterDialogProps } from '../../components/dialogs/dialogProps.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { HostSelect } from '../../components/fields/HostSelect.tsx';
import { SelectField } from '../../components/fields/SelectField.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { wholeNumberIn } from '../../components/fields/typedNumber.ts';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { Pair } from '../../components/layout/Pair.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { FolderField } from '../kvm-place/FolderField.tsx';
import { NetworkFields } from '../kvm-place/NetworkFields.tsx';
import { useNetworks } from '../kvm-place/useNetworks.ts';
import { useVmFolder } from '../kvm-place/useVmFolder.ts';
import { texts as words } from './texts.ts';

export interface StartedImport {
  /** Of its task. */
  id: string;
  name: string;
}

interface ImportDialogProps extends ClusterDialogProps {
  started: (task: StartedImport) => void;
}

interface Fields {
  node: string;
  path: string;
  /** These three are absent until the admin changes them. */
  folder?: string;
  name?: string;
  firmware?: string;
  asCopy: boolean;
  /** Present once a preview has shown that the path is a disk image, until the path changes. */
  hardware?: Hardware | undefined;
}

interface Hardware {
  memory: string;
  vcpus: string;
  bus: string;
}

/** An earlier host program ignores the choices that it does not know. */
const follows = (vm: ImportedVm, { firmware = vm.firmware, unconnected = [] }: VmImport): boolean =>
  vm.firmware === firmware &&
  vm.cards.every(({ network, to }) => to === undefined || !unconnected.includes(network));

/** Imports only what the admin has seen in a preview: after any change, the button previews again. */
export function ImportDialog({ cluster, clusterId, started, close }: ImportDialogProps) {
  const call = useCall();
  const hosts = cluster.hosts.filter(({ host }) => host?.freshness === 'live').map(({ name }) => name);
  const [fields, setFields] = useState<Fields>({ node: cluster.viewFrom.name, path: '', asCopy: false });
  const [problems, setProblems] = useState<Partial<Record<PropertyKey, string>>>({});
  const [preview, setPreview] = useState<{ of: string; vm: ImportedVm }>();
  const { node, path, name, firmware = '', asCopy, hardware } = fields;
  const usualFolder = useVmFolder(cluster, node);
  const folder = fields.folder ?? usualFolder;
  const cards = preview?.vm.cards ?? [];
  const networks = useNetworks(
    cards.map(({ network }) => network),
    Object.fromEntries(cards.flatMap(({ network, to }) => (to === undefined ? [] : [[network, to]]))),
    false,
  );
  const change = (part: Partial<Fields>): void => {
    setFields({ ...fields, ...part });
    setProblems({});
  };
  const entered = (chosen: Hardware | undefined): string =>
    JSON.stringify([node, path, folder, name, firmware, asCopy, chosen, networks.edits]);
  const isSeen = preview?.of === entered(hardware);
  const submit = async (): Promise<boolean> => {
    const changed = networks.read();
    const connected = Object.entries(changed ?? {}).filter(([, to]) => to !== null);
    const read = vmImportSchema.safeParse({
      ...{ path, folder, asCopy, name: name?.trim() || undefined },
      networks: Object.fromEntries(connected),
      unconnected: Object.entries(changed ?? {}).flatMap(([group, to]) => (to === null ? group : [])),
      firmware: firmware || undefined,
      ...(hardware && {
        memory: memoryIn(hardware.memory),
        vcpus: wholeNumberIn(hardware.vcpus),
        bus: hardware.bus,
      }),
    });
    setProblems(
      Object.fromEntries(read.error?.issues.map((issue) => [issue.path[0] ?? '', issue.message]) ?? []),
    );
    if (!read.success || changed === undefined) return false;
    const from = read.data;
    if (!isSeen) {
      const vm = await call('vmware.previewImport', { clusterId, node, from });
      if (!follows(vm, from)) throw new MinimeError({ kind: 'unsupported', ...words.tooOld(node) });
      const assumed = { memory: `${vm.memory / GiB} GiB`, vcpus: String(vm.vcpus), bus: 'sata' };
      const shown = vm.isBareDisk === true ? (hardware ?? assumed) : undefined;
      // The admin may have typed on while the host answered.
      setFields((now) => (now.path === path ? { ...now, hardware: now.hardware ?? shown } : now));
      setPreview({ of: entered(shown), vm });
      return false;
    }
    const { vm } = preview.vm;
    const task = await call('backups.ask', { clusterId, node, request: { kind: 'import', vm, from } });
    started({ id: task.id, name: vm.name });
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={words.intro}
      action={isSeen ? words.action : words.preview}
      size="medium"
      submit={submit}
      close={close}
    >
      <HostSelect
        label={words.host}
        value={node}
        hosts={hosts}
        onChange={(value) => change({ node: value })}
      />
      <FolderField
        on={{ clusterId, node }}
        use="import"
        {...{ label: words.path, help: words.pathHelp, value: path, problem: problems['path'] }}
        isRequired
        onChange={(value) => change({ path: value, hardware: undefined })}
      />
      <FolderField
        on={{ clusterId, node }}
        needed={preview?.vm.disks.reduce((sum, { size }) => sum + size, 0)}
        {...{ label: words.folder, help: words.folderHelp, value: folder, problem: problems['folder'] }}
        isRequired
        onChange={(value) => change({ folder: value })}
      />
      <TextField
        {...{ label: words.name, help: words.nameHelp, value: name ?? '', problem: problems['name'] }}
        onChange={(value) => change({ name: value })}
      />
      {hardware === undefined ? null : (
        <>
          <TextField
            {...{
              label: words.memory,
              help: words.memoryHelp,
              value: hardware.memory,
              problem: problems['memory'],
            }}
            isRequired
            onChange={(memory) => change({ hardware: { ...hardware, memory } })}
          />
          <TextField
            {...{ label: words.vcpus, value: hardware.vcpus, problem: problems['vcpus'] }}
            isRequired
            onChange={(vcpus) => change({ hardware: { ...hardware, vcpus } })}
          />
          <SelectField
            label={words.bus}
            value={hardware.bus}
            options={Object.entries(words.buses)}
            onChange={(bus) => change({ hardware: { ...hardware, bus } })}
          />
        </>
      )}
      <SelectField
        label={words.firmware}
        value={firmware}
        options={Object.entries(words.firmwares)}
        onChange={(value) => change({ firmware: value })}
      />
      <Checkbox
        label={words.asCopy}
        description={words.asCopyMeaning}
        isChecked={asCopy}
        onChange={(checked) => change({ asCopy: checked })}
      />
      <NetworkFields on={{ clusterId, node }} form={networks} isShared={false} />
      {isSeen ? <Preview vm={preview.vm} /> : null}
    </FormDialog>
  );
}

function Preview({ vm: { vm, vcpus, memory, firmware, disks, media = [], findings } }: { vm: ImportedVm }) {
  return (
    <div role="status" ref={showIt}>
      <dl className="mm-pairs">
        <Pair name={words.machine}>
          {vm.name}: {words.machineOf(vcpus, formatBytes(memory), firmware)}
        </Pair>
        {[...disks, ...media].map(({ slot, size, path, snapshots, files = [] }) => (
          <Fragment key={slot}>
            <dt>{slot}</dt>
            <dd className="mm-esxi-plan">{words.disk(formatBytes(size), files, path, snapshots)}</dd>
          </Fragment>
        ))}
      </dl>
      {findings.length === 0 ? null : <FindingList findings={findings} hideHost />}
    </div>
  );
}

/** It appears below the fields, which may fill the dialog. */
const showIt = (element: HTMLElement | null): void => element?.scrollIntoView({ block: 'nearest' });
