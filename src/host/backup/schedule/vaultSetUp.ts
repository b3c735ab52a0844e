import {
  type BackupJob,
  type BackupSettings,
  backupSettingsSchema,
} from '../../../contract/backups/backup.ts';
import { shownPlace } from '../../../contract/backups/machinePlace.ts';
import { vaultScheme } from '../../../contract/backups/vault.ts';
import { type SpareDisk, type VaultPlan, type WantedVault } from '../../../contract/backups/vaultWork.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { count } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { type Host } from '../../host.ts';
import { mustHaveQuorum } from '../../ports/mustHaveQuorum.ts';
import { listDisks } from '../targets/cluster-disk/prepareDisk.ts';
import { askOtherHosts } from '../targets/vault/otherHosts.ts';
import { saveVault, vaultNames } from '../targets/vault/settings.ts';
import {
  forgetRepository,
  readBackupSettings,
  type SettingsInForce,
  setBackupSettings,
  tooNew,
} from './settings.ts';

/** Runs `plan`, which probes the store and saves the vault if that is wanted. Then jobs can use it. Can be repeated. */
export async function setUpVault(
  host: Host,
  { name, save }: WantedVault,
  { job, by }: { job?: BackupJob | undefined; by: string },
  plan: () => Promise<VaultPlan>,
): Promise<VaultPlan> {
  await vaultNames(host);
  await mustHaveQuorum(host, 'change backup repositories');
  const older = (await askOtherHosts(host, name)).filter(({ isOlder }) => isOlder).map(({ other }) => other);
  if (older.length > 0)
    throw new MinimeError({
      kind: 'unsupported',
      message: `An older host program runs on ${older.join(', ')}. It could not read the backup settings with a vault.`,
      remedy: 'Choose Update host program first.',
    });
  withVault(await readBackupSettings(host), name, job);
  const planned = await plan();
  if (!save) return planned;
  const { address, mode, retention, hasNewKeys } = planned;
  await noteEvent(host, {
    kind: 'backups-changed',
    severity: 'info',
    by,
    text: `The vault ${name} was set to ${shownPlace(address)}, ${mode}, ${count(retention.days, 'day')} and ${count(retention.months, 'month')}${hasNewKeys ? ', with new keys' : ''}.`,
  });
  const inForce = await readBackupSettings(host);
  await setBackupSettings(host, withVault(inForce, name, job), { revision: inForce.revision, by });
  return planned;
}

function withVault(
  { settings, unreadable }: SettingsInForce,
  name: string,
  job: BackupJob | undefined,
): BackupSettings {
  if (unreadable) throw tooNew();
  const folder = vaultScheme + name;
  const known = settings.repositories.find((each) => each.folder === folder);
  const repository = known?.name ?? name;
  const others = settings.jobs.filter((each) => each.name !== job?.name || each.repository !== repository);
  const read = backupSettingsSchema.safeParse({
    ...settings,
    repositories: known === undefined ? [...settings.repositories, { name, folder }] : settings.repositories,
    jobs: job === undefined ? others : [...others, { ...job, repository }],
  });
  if (read.success) return read.data;
  throw new MinimeError({
    kind: 'conflict',
    message: `The vault ${name} does not fit into the backup settings.`,
    cause: read.error.issues[0]?.message,
    remedy: 'Choose another name, or remove what is in the way.',
  });
}

export async function forgetVault(host: Host, name: string, by: string): Promise<void> {
  await mustHaveQuorum(host, 'change backup repositories');
  await forgetRepository(host, vaultScheme + name, by);
  await saveVault(host, name, undefined);
}

export async function spareDisks(host: Host): Promise<SpareDisk[]> {
  const { devices, vmDisks } = await listDisks(host, undefined);
  const ofVms = devices.filter(({ path, aliases }) =>
    [path, ...aliases].some((name) => vmDisks.includes(name)),
  );
  return devices.flatMap(({ path, size, usedBy, multipath, signature: { type = '', uuid, label } = {} }) => {
    const isFree =
      (usedBy === undefined || usedBy.includes('/vault-disks/')) &&
      !multipath &&
      !ofVms.some((disk) => path.startsWith(disk.path));
    const isOurs = /^minime-[bq]d$/.test(label ?? '');
    return isFree && !isOurs && uuid !== undefined && /^(ext[234]|xfs|btrfs|exfat|vfat|ntfs)$/.test(type)
      ? { uuid, path, label, size }
      : [];
  });
}
