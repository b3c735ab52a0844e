import { downloadText } from '../../../../vault/setup/downloadText.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { PointDoubts } from './PointDoubts.tsx';
import { RestoreFields } from './RestoreFields.tsx';
import { RestoreNotes, useRestorePreview } from './RestoreNotes.tsx';
import { isToEsxi } from './restoreForm.ts';
import { type RestoreSubject, useRestoreForm } from './useRestoreForm.ts';

const words = texts.restore;

interface RestoreDialogProps extends RestoreSubject {
  /** True if it is down with its host, and nothing is known to tie it to that host. */
  mayStartElsewhere?: boolean;
  close: () => void;
}

/**
 * Rolls a VM back to a restore point, creates a second VM from it, or writes its disks to files. The tasks
 * show the progress.
 */
export function RestoreDialog({ mayStartElsewhere, close, ...subject }: RestoreDialogProps) {
  const { clusterId, vm, repository, place, point } = subject;
  const call = useCall();
  const form = useRestoreForm(subject);
  const { node, read, networks, otherHost } = form;
  const { kind, disks } = form.values;
  const choice = form.choices.find((each) => each.kind === kind);
  const preview = useRestorePreview(
    'value' in read
      ? { clusterId, node, folder: place, vm: vm.uuid, point: point.name, to: read.value }
      : null,
  );
  otherHost.learn(preview.lacking);
  const download = point.seal?.download;
  const readsTwice = isToEsxi(kind) || form.overwritten.length > 0;
  const notes = [
    ...(download === undefined ? [] : [downloadText[readsTwice ? 'restoreTwice' : 'restore'](download)]),
    ...preview.notes,
    ...(form.isToKvm ? otherHost.notes : []),
  ];
  // A restore in place makes another copy outdated, and only the preview says which. A preview that merely
  // fails must not prevent a rescue.
  const awaitsPreview =
    (preview.isPending || preview.error?.kind === 'conflict') &&
    (kind === 'in-place' || kind === 'esxi-in-place');
  // Only the preview shows what a device holds.
  const overwrites = form.overwritten.length > 0;
  const awaitsConsent =
    overwrites && (preview.isPending || preview.error !== undefined || !form.storage.isConfirmed);
  const submit = async () => {
    if ('problems' in read) {
      form.setProblems(read.problems);
      return false;
    }
    const changed = networks === undefined ? {} : networks.read();
    if (changed === undefined) return false;
    if (Object.keys(changed).length > 0) await call('vmware.networks', { clusterId, networks: changed });
    const restore = { vm, repository, point: point.name, to: read.value, generation: preview.generation };
    await call('backups.ask', { clusterId, node, request: { kind: 'restore', ...restore } });
    return true;
  };
  return (
    <FormDialog
      title={words.title(vm.name, form.moment)}
      action={choice?.action ?? ''}
      size="medium"
      isDanger={form.isRollback || overwrites}
      isDisabled={
        awaitsPreview || awaitsConsent || choice?.isDisabled === true || (form.hasDisks && disks.length === 0)
      }
      notice={{ label: words.notes, content: <RestoreNotes point={point} preview={{ ...preview, notes }} /> }}
      submit={submit}
      close={close}
    >
      <PointDoubts point={point} />
      {mayStartElsewhere === true ? <Status tone="warning">{words.mayStartElsewhere(vm.name)}</Status> : null}
      <RestoreFields subject={subject} form={form} />
    </FormDialog>
  );
}
