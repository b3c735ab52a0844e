import type { RepositoryView, VmBackup } from '../../../contract/backups/backupStatus.ts';
import { isUnplugged } from '../../../contract/backups/backupStatus.ts';
import { encryptionText } from '../../../contract/backups/encryption.ts';
import { isGap, type LeftOut, leftOutText } from '../../../contract/backups/leftOut.ts';
import { shownPlace } from '../../../contract/backups/machinePlace.ts';
import type { Finding } from '../../../contract/finding.ts';
import { isMissing } from '../../../health/site/backups.ts';
import { firstOf } from '../../../util/words.ts';

const namedVms = 5;
const shortDays = 7;

const gapsOf = ({ last, from }: VmBackup): LeftOut[] =>
  from === undefined ? (last?.leftOut ?? []).filter(isGap) : [];

/** Why the backups of a VM need an admin's attention. Empty if they do not. */
export const concernsOf = (
  vm: VmBackup,
): ('missing' | 'damaged' | 'does-not-boot' | 'incomplete' | 'holds-points')[] => [
  ...(isMissing(vm) ? (['missing'] as const) : []),
  ...(vm.damage === undefined ? [] : (['damaged'] as const)),
  ...(vm.bootFailure === undefined ? [] : (['does-not-boot'] as const)),
  ...(gapsOf(vm).length === 0 ? [] : (['incomplete'] as const)),
  ...(vm.held === undefined ? [] : (['holds-points'] as const)),
];

/** What is wrong with the backups of one host. Pure. */
export function backupProblems(
  host: string,
  vms: readonly VmBackup[],
  repositories: readonly RepositoryView[],
): Finding[] {
  const missing = vms.filter((vm) => isMissing(vm) && vm.damage === undefined);
  return [
    ...notBackedUp(
      host,
      missing.filter(({ from }) => from === undefined),
    ),
    ...notCopied(
      host,
      missing.filter(({ from }) => from !== undefined),
    ),
    ...vms.flatMap(({ name, damage }) => (damage === undefined ? [] : [damaged(host, name, damage)])),
    ...vms.flatMap(({ name, bootFailure }) =>
      bootFailure === undefined ? [] : [doesNotBoot(host, name, bootFailure)],
    ),
    ...vms.flatMap((vm) => incomplete(host, vm)),
    ...pruneWaits(
      host,
      vms.filter(({ held }) => held !== undefined),
    ),
    ...repositories.flatMap((repository) => [
      ...unusable(host, repository),
      ...inClear(host, vms, repository),
      ...(repository.error === undefined ? fullSoon(repository) : []),
    ]),
  ];
}

const errorOf = (vms: readonly VmBackup[]): VmBackup['error'] =>
  vms.find((vm) => vm.error !== undefined)?.error;

const namesOf = (vms: readonly VmBackup[]): string =>
  firstOf([...new Set(vms.map(({ name }) => name))], namedVms);

function notBackedUp(host: string, vms: readonly VmBackup[]): Finding[] {
  if (vms.length === 0) return [];
  const error = errorOf(vms);
  return [
    {
      id: 'vms-not-backed-up',
      severity: 'error',
      host,
      title: `${namesOf(vms)}: there is no recent backup`,
      cause: error === undefined ? 'Backups take longer than their schedule allows.' : error.message,
      remedy: error?.remedy ?? 'Back up less often, or with a higher limit: see Backups.',
    },
  ];
}

function notCopied(host: string, vms: readonly VmBackup[]): Finding[] {
  const [first] = vms;
  if (first === undefined) return [];
  const error = errorOf(vms);
  return [
    {
      id: 'restore-points-not-copied',
      severity: 'error',
      host,
      title: `${namesOf(vms)}: restore points are not copied to ${first.repository}`,
      cause: error?.message ?? 'Copies take longer than their schedule allows.',
      remedy: error?.remedy ?? 'Copy less often, or with a higher limit: see Backups.',
    },
  ];
}

const damaged = (host: string, name: string, cause: string): Finding => ({
  id: 'backup-damaged',
  severity: 'error',
  host,
  subject: name,
  title: `The latest restore point of ${name} is damaged`,
  cause,
  remedy: `Back up ${name} now: the new backup reuses nothing that is damaged. Then check the disks of the repository.`,
});

/** `cause`: what is wrong with the restore point that the VM was started from. */
export const runsDamaged = (host: string, name: string, cause: string): Finding => ({
  id: 'vm-runs-with-damaged-data',
  severity: 'error',
  host,
  subject: name,
  title: `${name} runs with damaged data`,
  cause: `It was started directly from a restore point, which was damaged: ${cause}`,
  remedy: `Roll ${name} back to another restore point. If you have repaired it yourself, acknowledge this problem.`,
});

const doesNotBoot = (host: string, name: string, cause: string): Finding => ({
  id: 'backup-does-not-boot',
  severity: 'warning',
  host,
  subject: name,
  title: `${name} does not boot from its restore point`,
  cause,
  remedy:
    'Look at its screen, beside the restore point. The VM itself may not boot any more: test an earlier one too.',
});

function incomplete(host: string, vm: VmBackup): Finding[] {
  const gaps = gapsOf(vm);
  if (gaps.length === 0) return [];
  return [
    {
      id: 'backup-disks-left-out',
      severity: gaps.some(({ kind }) => kind === 'unreadable') ? 'error' : 'warning',
      host,
      subject: vm.name,
      title: `The latest restore point of ${vm.name} lacks ${gaps.map(({ target }) => target).join(', ')}`,
      cause: gaps.map(leftOutText).join(' '),
      remedy: 'Fix that, or back up that data in another way and exclude the disk in the job.',
    },
  ];
}

function pruneWaits(host: string, vms: readonly VmBackup[]): Finding[] {
  if (vms.length === 0) return [];
  return [
    {
      id: 'backup-prune-waits',
      severity: 'warning',
      host,
      title: `${namesOf(vms)}: old restore points wait for your decision`,
      cause: 'Their job would delete them, but did not make them.',
      remedy:
        'Review them under Backups, Jobs. To keep them, choose to keep more there, or keep single points.',
    },
  ];
}

function unusable(host: string, view: RepositoryView): Finding[] {
  const { name, id, error } = view;
  if (error === undefined || isUnplugged(view)) return [];
  return [
    {
      id: 'backup-repository-unusable',
      severity: 'warning',
      host,
      subject: name,
      title: `${host} cannot ${id === undefined ? 'use' : 'write to'} the backup repository ${name}`,
      cause: error.message,
      remedy: error.remedy ?? 'Check that it is mounted on this host.',
    },
  ];
}

/** Where Minime cannot see the storage, this is only a notice: its admin may well have encrypted it. */
function inClear(host: string, vms: readonly VmBackup[], { name, encryption }: RepositoryView): Finding[] {
  const encrypted = vms.filter(
    ({ repository, last }) => repository === name && last?.encrypted !== undefined,
  );
  if (encrypted.length === 0 || encryption === undefined || encryption.state === 'encrypted') return [];
  const isSure = encryption.state === 'not-encrypted';
  return [
    {
      id: 'backup-not-encrypted',
      severity: isSure ? 'warning' : 'info',
      host,
      subject: name,
      title: `${namesOf(encrypted)}: encrypted disks ${isSure ? 'are' : 'may be'} stored in clear in ${name}`,
      cause: `A restore point holds a disk as the guest sees it. ${encryptionText(encryption)}`,
      remedy: isSure
        ? 'Move the repository to storage that is encrypted with LUKS or ZFS, or exclude these disks in the job.'
        : 'Make sure that this storage is encrypted, and then acknowledge this.',
    },
  ];
}

/** Has no `host`, so that all hosts that see the repository report one and the same problem. */
function fullSoon({ name, folder, free = 0, perDay = 0 }: RepositoryView): Finding[] {
  if (perDay === 0 || free > shortDays * perDay) return [];
  const days = Math.floor(free / perDay);
  return [
    {
      id: 'backup-repository-full-soon',
      severity: 'warning',
      subject: name,
      title: `The backup repository ${name} will be full in ${days < 1 ? 'less than a day' : `about ${days} ${days === 1 ? 'day' : 'days'}`}`,
      cause: `${shownPlace(folder)} has less free space than a week of backups needs.`,
      remedy: 'Add space, or keep fewer restore points.',
    },
  ];
}
