import { InvalidArgumentError } from 'commander';

export const bytesPerMib = 2 ** 20;

export const size = (bytes: number): string =>
  bytes < 10_000 * bytesPerMib
    ? `${(bytes / bytesPerMib).toFixed(1)} MiB`
    : `${(bytes / 2 ** 30).toFixed(1)} GiB`;

/** Parses a whole number given as an option. */
export function toNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('A whole number is expected.');
  return Number(text);
}
