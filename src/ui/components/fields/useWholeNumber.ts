import { useState } from 'react';
import { texts } from '../texts.ts';
import { wholeNumberIn } from './typedNumber.ts';

/** The limits, if the text is not a whole number between them. */
export function wholeNumberProblem(text: string, least: number, most: number): string | undefined {
  const number = wholeNumberIn(text);
  return number >= least && number <= most ? undefined : texts.wholeNumber(least, most);
}

/**
 * A whole number for a `TextField`. Unlike a `NumberField`, it never stands for an earlier value: `number` is
 * undefined while the text is not valid, or empty.
 */
export function useWholeNumber(
  proposed: number | undefined,
  least: number,
  most: number,
  { mayBeEmpty = false } = {},
) {
  const [value, onChange] = useState(String(proposed ?? ''));
  const wrong = wholeNumberProblem(value, least, most);
  const problem = mayBeEmpty && value.trim() === '' ? undefined : wrong;
  return {
    number: wrong === undefined ? wholeNumberIn(value) : undefined,
    field: { value, onChange, problem },
  };
}
