import { planImages, planNewVm } from '../restore/kvm/restore.ts';

const carriedOut =
  <A extends unknown[], T>(plan: (...args: A) => Promise<{ result: T; carryOut: () => Promise<void> }>) =>
  async (...args: A): Promise<T> => {
    const { result, carryOut } = await plan(...args);
    await carryOut();
    return result;
  };

export const restoreDisks = carriedOut(planImages);
export const restoreAsNew = carriedOut(planNewVm);
