import { useState } from 'react';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import type { RestoreStart } from '../../../../contract/backups/restoreTarget.ts';
import { platformAbilities } from '../../../../health/site/abilities.ts';
import type { ClusterVmware } from '../../../../health/site/vmware.ts';
import { formatSpan } from '../../../components/format.ts';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { useNetworks } from '../../kvm-place/useNetworks.ts';
import { texts } from '../texts/index.ts';
import { type EsxiPlace, portGroupsOf, useEsxiPlace } from './esxiRestore.ts';
import { restoreChoices } from './restoreChoices.ts';
import {
  hasDiskChoice,
  hasFolder,
  hasPlaceChoice,
  isToEsxi,
  type RestoreForm,
  type RestoreProblems,
  readRestore,
} from './restoreForm.ts';
import { useOtherHost } from './useOtherHost.tsx';
import { devicesIn, useStorage } from './useStorage.ts';

/** The VM, the restore point and the hosts that a restore is about. */
export interface RestoreSubject {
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
}

export type RestoreFormState = ReturnType<typeof useRestoreForm>;

/** What the admin has entered for a restore, which fields apply to it, and the restore that they describe. */
export function useRestoreForm(subject: RestoreSubject) {
  const { vm, point, isGone, vmware } = subject;
  const targets = point.disks.map(({ target }) => target);
  const { hasKvmPlace } = platformAbilities(point);
  const original = vmware?.vms.find(({ uuid }) => uuid === vm.uuid);
  const esxi = useEsxiPlace(vmware, original);
  const networks = useNetworks(portGroupsOf(vmware, original), vmware?.settings.networks ?? {}, false);
  const { moment, choices, kind, select } = useKind(subject, esxi);
  const host = useHost(subject, kind);
  const otherHost = useOtherHost(vm.uuid);
  const [chosenStart, setStart] = useState<RestoreStart>();
  const [fields, setFields] = useState<Omit<RestoreForm, 'kind' | 'start'>>({
    disks: targets,
    name: texts.restore.nameOfNew(vm.name),
    folder: '',
    format: 'raw',
  });
  const [problems, setProblems] = useState<RestoreProblems>({});
  const isToKvm = kind === 'in-place' || kind === 'new-vm';
  const isBesideVm = kind === 'new-vm' && !isGone;
  // A copy may have the IP address of the VM, and do its work a second time.
  const usualStart = chosenStart ?? (isBesideVm ? 'no' : 'when-complete');
  const of = { targets, isGone, needsFolder: !hasKvmPlace };
  const isRollback = kind === 'in-place' && !isGone;
  // Disks that may have gaps replace none, and the admin reads what they lack before the VM starts.
  const pastDamage = isRollback ? undefined : fields.pastDamage;
  const start = pastDamage ? 'no' : usualStart;
  const { pools, chosen, ...storage } = useStorage(subject, { node: host.node, isToKvm, isRollback });
  const values = {
    ...fields,
    ...chosen,
    kind,
    start,
    pastDamage,
    esxi: { host: esxi.host, datastore: esxi.datastore },
  };
  const read = readRestore({ ...values, ...otherHost.chosen }, of);
  return {
    ...host,
    values,
    problems,
    moment,
    choices,
    targets,
    esxi,
    otherHost,
    isToKvm,
    isBesideVm,
    isRollback,
    pools,
    overwritten: 'value' in read ? devicesIn(read.value) : [],
    storage: {
      ...storage,
      change: (part: typeof chosen) => {
        storage.change(part);
        setProblems({});
      },
    },
    hasFolder: hasFolder(values, of),
    hasDisks: hasDiskChoice(values, of),
    networks: !hasKvmPlace && isToKvm ? networks : undefined,
    read,
    setProblems,
    setStart,
    setKind: (to: RestoreForm['kind']) => {
      select(to);
      setProblems({});
    },
    change: (part: Partial<typeof fields>) => {
      setFields((now) => ({ ...now, ...part }));
      setProblems({});
    },
  };
}

/** The kinds of restore that are offered, and the one that is selected. */
function useKind({ vm, point, isGone, isOnEsxi = false }: RestoreSubject, place: EsxiPlace) {
  const now = useNow();
  const moment = momentWord(point.at, now);
  const age = formatSpan(now - point.at);
  const esxi = platformAbilities(point).restoresOnVmware ? place : undefined;
  const choices = restoreChoices({ name: vm.name, isGone, isOnEsxi, moment, age, esxi });
  // The proposal changes nothing that exists. A rollback discards what the VM has written since.
  const proposed = choices.find(({ isDisabled }) => isDisabled !== true)?.kind ?? 'new-vm';
  const [selected, setSelected] = useState({ kind: proposed, isGone });
  // If the VM turns up meanwhile, bringing it back would roll it back.
  const isUnsafe = selected.kind === 'in-place' && selected.isGone && !isGone;
  const kind = isUnsafe || !choices.some((each) => each.kind === selected.kind) ? 'new-vm' : selected.kind;
  return { moment, choices, kind, select: (to: RestoreForm['kind']) => setSelected({ kind: to, isGone }) };
}

/** `node` is the host that carries the restore out. The admin can choose it only if `canBePlaced`. */
function useHost(subject: RestoreSubject, kind: RestoreForm['kind']) {
  const { clusterId, vm, repository, point, isGone, keeper, holder, hosts, vmware } = subject;
  const call = useCall();
  const [chosen, setHost] = useState<string>();
  const { needs } = point;
  const isNew = !isGone || kind === 'new-vm';
  // If the planner gives no answer, the admin chooses the host.
  const { answer } = useAnswer(
    () => needs && call('backups.restoreHost', { clusterId, vm, isNew, needs, repository }),
    `${isNew} ${point.name}`,
  );
  const best = answer?.host ?? null;
  const proposed = kind !== 'images' && best !== null && hosts.includes(best) ? best : keeper;
  const fixed = (isToEsxi(kind) ? vmware?.keeper?.name : holder) ?? keeper;
  const canBePlaced = hasPlaceChoice({ kind }, subject);
  return { canBePlaced, node: canBePlaced ? (chosen ?? proposed) : fixed, setHost };
}
