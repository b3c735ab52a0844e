import { type BackupWorkParams } from '../../../contract/backups/backupWork.ts';
import { vaultScheme } from '../../../contract/backups/vault.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { dayMs, hourMs } from '../../../util/units.ts';
import { type Host } from '../../host.ts';
import { mustNotDelayFailover } from '../sources/guards.ts';
import { openForReading, type Storage } from '../targets/openRepository.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { type Point, pointsOf } from '../targets/repository/points/points.ts';
import { keepUntil } from '../targets/repository/prune.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';
import { askOtherHosts, sendingLock } from '../targets/vault/otherHosts.ts';
import { type SendOptions, type Sent, sendLatest } from '../targets/vault/send/sendPoint.ts';
import { openVault, readVaultSettings } from '../targets/vault/settings.ts';
import { type CopyTaskOptions, nothingThere, notingDamage } from './copyPoint.ts';
import { Limiter, limiterOf } from './limiter.ts';

/** A line may be down for a holiday. */
const longCopyingMs = 14 * dayMs;
const askAgainMs = 5000;

/** Copies the latest restore point of a VM to a vault. The limits count the bytes that are sent. */
export async function copyToVault(
  storage: Storage,
  { folder, vm, name, limit, pauseAt, nextAt, isCheckedDaily }: BackupWorkParams<'copy-to-vault'>,
  options: Pick<CopyTaskOptions, 'signal' | 'onProgress'>,
): Promise<Sent> {
  const { host } = storage;
  const { clock } = host;
  if (folder === vaultScheme + name)
    throw new MinimeError({
      kind: 'conflict',
      message: `${folder} cannot be copied to itself.`,
      remedy: 'Name another repository.',
    });
  const repository = await openForReading(storage, folder);
  const { good: points } = await pointsOf(repository, vm, await signingKeys(host));
  const latest = points.at(-1);
  if (latest === undefined) throw nothingThere(repository);
  const vault = await openVault(storage, name, options.signal);
  // With the point of the last copy, the next one finds the changed pieces of each block.
  const hold = async (point: Point, isLong: boolean): Promise<void> => {
    const until = Math.max(nextAt ?? 0, clock.now() + (isLong ? longCopyingMs : dayMs));
    await keepUntil(point, Math.ceil((until + dayMs) / hourMs) * hourMs);
  };
  const ofJob = limiterOf(host, 'upload', limit);
  const ofLine = new Limiter(vault.uploadMbit * 125_000, clock);
  const senders = countSenders(host, name);
  const pace = async (bytes: number): Promise<void> => {
    await ofJob.take(bytes, options.signal);
    if (vault.uploadMbit > 0) await ofLine.take(bytes * senders(), options.signal);
  };
  const reading: SendOptions['reading'] = (point, work) =>
    withExplainedErrors(repository, () => notingDamage(point, clock, work));
  const mustGoOn = async (): Promise<void> => {
    // A cluster engine that is down ends no copy.
    const now = await readVaultSettings(host, name).catch(() => vault);
    if (now?.keys.period === vault.keys.period && now.uploadMbit === vault.uploadMbit) return;
    throw new MinimeError({
      kind: 'busy',
      message: `The keys or the limit of ${vault.place} were changed during this copy.`,
      remedy: 'Copy again. A job does that by itself.',
    });
  };
  const send = async (): Promise<Sent> => {
    await mustNotDelayFailover(host);
    return await sendLatest(vault, points, latest, {
      ...options,
      clock,
      pauseAt,
      isCheckedDaily: isCheckedDaily === true && vault.store.isBilled === true,
      pace,
      hold,
      reading,
      mustGoOn,
    });
  };
  return await host.exclusively(sendingLock(name), send, 2);
}

/** How many hosts have lately been sending to this vault, with this one. */
function countSenders(host: Host, name: string): () => number {
  let senders = 1;
  let askedAt = Number.NEGATIVE_INFINITY;
  return () => {
    if (host.clock.elapsed() - askedAt < askAgainMs) return senders;
    askedAt = host.clock.elapsed();
    askOtherHosts(host, name).then(
      (others) => {
        senders = 1 + others.filter(({ sends }) => sends).length;
      },
      () => undefined,
    );
    return senders;
  };
}
