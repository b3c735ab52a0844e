import type { Host } from '../../host.ts';
import { planImages, planNewVm } from '../restore/kvm/restore.ts';
import type { RestoreOptions } from '../restore/kvm/restorePlan.ts';
import type { Source } from '../targets/repository/images/readChecked.ts';

const carriedOut =
  <A extends unknown[], T>(plan: (...args: A) => Promise<{ result: T; carryOut: () => Promise<void> }>) =>
  async (...args: A): Promise<T> => {
    const { result, carryOut } = await plan(...args);
    await carryOut();
    return result;
  };

/** Files in a folder need nothing of the host. */
export const restoreDisks = (source: Source, into: string, options: RestoreOptions) =>
  carriedOut(planImages)({} as Host, source, into, options);
export const restoreAsNew = carriedOut(planNewVm);
