import { InvalidArgumentError } from 'commander';

/** Parses a whole number given as an option. */
export function toNumber(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('A whole number is expected.');
  return Number(text);
}
