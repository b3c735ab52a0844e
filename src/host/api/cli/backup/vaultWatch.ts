import { storeKindOf } from '../../../../contract/backups/vault.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { dayMs, hourMs } from '../../../../util/units.ts';
import { count } from '../../../../util/words.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { S3Store } from '../../../../vault/s3/s3Store.ts';
import { watchVault, withinDeadline } from '../../../../vault/watch.ts';
import { wantedStore } from '../../../backup/targets/vault/planVault.ts';
import { FolderStore } from '../../../backup/targets/vault/stores/folderStore.ts';
import { pluginCodes } from '../../monitoring/pluginCodes.ts';
import { inOneLine } from '../../monitoring/pluginOutput.ts';
import { answer, type HostContext } from './context.ts';
import { type BucketFlags, invalidOption, readAccess } from './vaultInput.ts';

export interface WatchFlags extends BucketFlags {
  hours: number;
  days: number;
  /** Seconds. */
  timeout: number;
  retired?: string[];
  expected?: string[];
}

/** `vmcl backup vault watch`. It needs neither root nor a host that is set up. */
export async function watch(context: HostContext, address: string, flags: WatchFlags): Promise<void> {
  const rules = {
    ageMs: flags.hours * hourMs,
    lockMs: flags.days * dayMs,
    retired: uuidsIn(flags.retired),
    expected: Object.fromEntries(uuidsIn(flags.expected).map((uuid) => [uuid, uuid])),
  };
  try {
    const { vms, problems } = await withinDeadline(flags.timeout * 1000, async (signal) =>
      watchVault(await storeAt(context, address, flags, signal), address, rules),
    );
    const state = problems.length === 0 ? 'OK' : 'CRITICAL';
    const counted = vms.filter(({ data }) => data === 'counted').length;
    const doubt = counted === 0 ? '' : `; the objects of ${counted} could only be counted`;
    const title = problems[0]?.title ?? `recent copies of ${count(vms.length, 'VM')}${doubt}`;
    answer(
      context,
      flags,
      { vms, problems },
      [`VAULT ${state} - ${title}`, ...problems.map((each) => `${each.title}. ${each.remedy}`)].map(
        inOneLine,
      ),
      pluginCodes[state],
    );
  } catch (thrown) {
    const error = toErrorInfo(thrown);
    answer(
      context,
      flags,
      { error },
      inOneLine(`VAULT UNKNOWN - ${[error.message, error.cause, error.remedy].filter(Boolean).join(' ')}`),
      pluginCodes.UNKNOWN,
    );
  }
}

const uuidsIn = (lists: readonly string[] = []): string[] =>
  lists.flatMap((list) => list.toLowerCase().split(','));

async function storeAt(
  context: HostContext,
  address: string,
  flags: WatchFlags,
  signal: AbortSignal,
): Promise<ObjectStore> {
  const { clock } = context.host;
  if (storeKindOf(address) === 'folder') return new FolderStore(address, clock);
  const store =
    storeKindOf(address) === 's3' ? wantedStore(await readAccess(context, address, flags)) : undefined;
  if (store?.kind === 's3') return new S3Store(store, clock, signal);
  throw invalidOption(
    'Only a bucket or a folder can be watched.',
    'Run this command on the machine of the vault, with its folder.',
  );
}
