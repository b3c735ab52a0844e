import { formatBytes } from '../../util/words.ts';

const billed = 'The provider may bill for that.';

/** What work on a vault's restore points downloads, for the console and the command line. */
export const downloadText = {
  restore: (bytes: number): string => `This downloads up to ${formatBytes(bytes)} from the vault. ${billed}`,
  /** VMware, and a device that holds data. */
  restoreTwice: (bytes: number): string =>
    `This downloads up to ${formatBytes(2 * bytes)} from the vault, since it reads the disks twice. ${billed}`,
  testBoot: (bytes: number): string =>
    `A test boot downloads what the guest reads. All its disks take ${formatBytes(bytes)} in the vault. ${billed}`,
  verify: (bytes: number): string => `This downloads about ${formatBytes(bytes)} from the vault. ${billed}`,
};
