/*
 * Forms read numbers through these functions. `Number` would take an empty text for 0, "1e3" for 1000 and
 * "0x16" for 22.
 */

/** The number in a text that has only digits, and perhaps blanks around them. NaN for any other text. */
export const wholeNumberIn = (text: string): number =>
  /^\d+$/.test(text.trim()) ? Number(text) : Number.NaN;

/** Allows a point and two decimals as well. A comma gives NaN, since "1,500" has two meanings. */
export const decimalIn = (text: string): number =>
  /^(\d+\.?|\d*\.\d{1,2})$/.test(text.trim()) ? Number(text) : Number.NaN;
