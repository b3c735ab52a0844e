import { useState } from 'react';
import { texts } from '../texts.ts';

/**
 * A whole number for a `TextField`. Unlike a `NumberField`, it never stands for an earlier value: `number` is
 * undefined while the text is not valid.
 */
export function useWholeNumber(proposed: number | undefined, least: number, most: number) {
  const [value, onChange] = useState(String(proposed ?? ''));
  const typed = /^\d+$/.test(value.trim()) ? Number(value) : Number.NaN;
  const number = typed >= least && typed <= most ? typed : undefined;
  const problem = number === undefined && value !== '' ? texts.wholeNumber(least, most) : undefined;
  return { number, field: { value, onChange, problem } };
}
