import { useMemo, useState } from 'react';
import { folderSchema } from '../../../../contract/backups/backup.ts';
import { downloadText } from '../../../../vault/setup/downloadText.ts';
import { FormDialog } from '../../../components/dialogs/FormDialog.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { FolderField } from '../../kvm-place/FolderField.tsx';
import { type BackupSite } from '../backupSite.ts';
import { texts } from '../texts/index.ts';
import { type Doubt, mayStillRun, objectsOf, type ProposedVm, propose, restoreOf } from './proposal.ts';
import {
  basicChoice,
  type Choice,
  isTicked,
  ObjectTicks,
  objectChoice,
  Tick,
  TickGroup,
  type Ticks,
  useTicks,
} from './Tick.tsx';
import { usePlacement } from './usePlacement.tsx';
import { type Preview, usePreviews } from './usePreviews.ts';
import { useSiteSettings } from './useSiteSettings.tsx';

const words = texts.recovery;

interface RestoreAllDialogProps extends BackupSite {
  found: Pick<Parameters<typeof propose>[0], 'stored' | 'lost' | 'present'> & { withCopy: string[] };
  close: () => void;
}

const startChoice = (isUnsure: boolean): Choice => ({
  key: 'start',
  label: words.start,
  description: isUnsure ? words.mayStillRun : words.startWarning,
  isProposed: !isUnsure,
});

/** Brings back a lost site: its VMs, what they need of libvirt, and its settings. */
export function RestoreAllDialog(props: RestoreAllDialogProps) {
  const { clusterId, backups, close } = props;
  const [call, now, ticks] = [useCall(), useNow(), useTicks()];
  const [found] = useState({ ...props.found, now });
  const [siteId, setSiteId] = useState<string>();
  const proposal = useMemo(() => propose({ ...found, siteId }), [found, siteId]);
  const { site, sites, vms, withoutBackup, unusable } = proposal;
  const isDrill = backups.repositories.some(
    ({ name, vault }) => vault?.mode === 'read-only' && vms.some(({ repository }) => repository === name),
  );
  const start = isDrill
    ? { ...startChoice(true), description: words.isDrill }
    : startChoice(mayStillRun(proposal));
  const settings = useSiteSettings(props, proposal, ticks);
  const { folder, setFolder, warning } = useFolder(props);
  const [problem, setProblem] = useState<string>();
  const read = folderSchema.safeParse(folder);
  const chosen = vms.filter((vm) => isTicked(ticks, vmChoice(vm, now)));
  const { isSettled, hostOf, withoutRoom, diskBytesOn, field } = usePlacement(props, chosen);
  const hosts = isSettled ? [...new Set(chosen.map(({ uuid }) => hostOf(uuid)))].sort() : [];
  const objects = objectsOf(chosen);
  const starting = chosen.flatMap((vm) => (vm.autostart ? vm.name : []));
  const autostart = {
    key: 'autostart',
    label: words.autostart(starting),
    isProposed: isTicked(ticks, start),
  };
  const requests = (read.success && isSettled ? chosen : []).map((vm) =>
    restoreOf(vm, {
      folder: read.data ?? '',
      starts: isTicked(ticks, start),
      autostart: isTicked(ticks, autostart),
      basicHardware: isTicked(ticks, basicChoice(vm.uuid)),
      objects: objects.filter((one) => isTicked(ticks, objectChoice(one))),
    }),
  );
  const placeOf = (repository: string): string =>
    backups.settings.repositories.find(({ name }) => name === repository)?.folder ?? '';
  const { previews, again } = usePreviews(
    requests.map(({ vm, repository, point, to }) => ({
      clusterId,
      node: hostOf(vm.uuid),
      folder: placeOf(repository),
      vm: vm.uuid,
      point,
      to,
    })),
  );
  const refused = chosen.flatMap(({ uuid, name }) => (previews.get(uuid)?.error === undefined ? [] : name));
  const submit = async (): Promise<boolean> => {
    setProblem(read.error?.issues[0]?.message);
    if (!read.success || !(await settings.apply())) return false;
    for (const request of requests) {
      await call('backups.ask', { clusterId, node: hostOf(request.vm.uuid), request });
      // If a later request fails, the next try must not repeat this one.
      ticks.set(request.vm.uuid, false);
    }
    return true;
  };
  const warnings = [
    withoutRoom.length === 0 ? [] : words.withoutRoom(withoutRoom),
    found.withCopy.length === 0 ? [] : words.withCopy(found.withCopy),
    warning ?? [],
    settings.lacksSecrets ? words.lacksSecrets : [],
  ].flat();
  const download = chosen.reduce((sum, { last }) => sum + (last?.seal?.download ?? 0), 0);
  const checked = (
    <>
      <Status
        tone={
          !isSettled || previews.size < requests.length ? 'working' : refused.length > 0 ? 'warning' : 'ok'
        }
      >
        {isSettled ? words.checked(hosts, previews.size, requests.length, refused) : words.placing}
      </Status>
      {download === 0 ? null : <p className="mm-dim">{downloadText.restore(download)}</p>}
      {settings.isAnyTicked ? <p className="mm-dim">{words.withSettings}</p> : null}
      {warnings.map((text) => (
        <div key={text}>
          <Status tone="warning">{text}</Status>
        </div>
      ))}
    </>
  );
  return (
    <FormDialog
      title={words.title}
      description={words.what(hosts)}
      action={words.action(chosen.length)}
      isDisabled={chosen.length === 0 || !isSettled}
      size="medium"
      notice={{ label: texts.restore.notes, content: requests.length === 0 && isSettled ? null : checked }}
      submit={submit}
      close={close}
    >
      {sites.length < 2 ? null : (
        <SelectField
          label={words.whichSite}
          value={site?.id ?? ''}
          options={sites.map((one) => [one.id, words.vm(one.name, momentWord(one.at, now))])}
          onChange={setSiteId}
        />
      )}
      <TickGroup label={site === undefined ? words.vms : words.vmsOf(site.name, momentWord(site.at, now))}>
        {vms.map((vm) => (
          <VmTick
            key={vm.uuid}
            ticks={ticks}
            choice={vmChoice(vm, now, hosts.length > 1 && chosen.includes(vm) ? hostOf(vm.uuid) : undefined)}
            preview={previews.get(vm.uuid)}
            again={again}
          />
        ))}
        {withoutBackup.length === 0 ? null : (
          <Status tone="warning">{words.withoutBackup(withoutBackup)}</Status>
        )}
        {unusable.length === 0 ? null : <Status tone="warning">{words.unusable(unusable)}</Status>}
      </TickGroup>
      {field}
      <FolderField
        on={{ clusterId, node: hosts[0] ?? backups.from.name }}
        needed={diskBytesOn(warning === undefined ? hosts : hosts.slice(0, 1))}
        label={words.folder}
        isRequired
        value={folder}
        problem={problem}
        onChange={setFolder}
      />
      <Tick ticks={ticks} choice={start} />
      {starting.length === 0 ? null : <Tick ticks={ticks} choice={autostart} />}
      <ObjectTicks ticks={ticks} objects={objects} />
      {settings.fields}
    </FormDialog>
  );
}

/** In a cluster, only VMs on shared storage can fail over. */
function useFolder({ cluster, backups }: BackupSite) {
  const told = useConsole((state) => state.sections.system[backups.from.id]?.sharedFolders);
  const shared = cluster.hosts.length > 1 ? (told ?? []) : [];
  const [folder, setFolder] = useState(shared[0] ?? '/var/lib/libvirt/images');
  const isShared = shared.some((one) => `${folder.trim()}/`.startsWith(one.replace(/\/*$/, '/')));
  return { folder, setFolder, warning: isShared || cluster.hosts.length < 2 ? undefined : words.notShared };
}

const vmChoice = ({ uuid, name, last, doubt, wasOff }: ProposedVm, now: number, host?: string): Choice => ({
  key: uuid,
  label: words.vm(name, momentWord(last?.at ?? 0, now), host),
  description: doubt === undefined ? (wasOff ? words.wasOff : undefined) : doubtText(doubt, now),
  isProposed: doubt === undefined,
});

function doubtText(doubt: Doubt, now: number): string {
  switch (doubt.kind) {
    case 'vmware':
      return words.wasOnVmware;
    case 'name':
      return words.nameTaken;
    case 'deleted':
      return words.deleted(momentWord(doubt.at, now));
    case 'ended':
      return words.ended(doubt.days);
    case 'other-site':
      return words.otherSite(doubt.site);
  }
}

function VmTick({
  ticks,
  choice,
  preview,
  again,
}: {
  ticks: Ticks;
  choice: Choice;
  preview: Preview | undefined;
  again: () => void;
}) {
  const { notes = [], error } = preview ?? {};
  const basic = basicChoice(choice.key);
  const offersBasic = error !== undefined || isTicked(ticks, basic);
  return (
    <Tick ticks={ticks} choice={choice}>
      {notes.length === 0 && !offersBasic ? undefined : (
        <div>
          {notes.map((note) => (
            <p key={note} className="mm-dim">
              {note}
            </p>
          ))}
          <ErrorNotice error={error} retry={{ label: texts.restore.checkAgain, run: again }} />
          {offersBasic ? <Tick ticks={ticks} choice={basic} /> : null}
        </div>
      )}
    </Tick>
  );
}
