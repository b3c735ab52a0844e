import { stripVTControlCharacters } from 'node:util';

/** Vitest puts such a rule above its failed tests, and above each error outside of a test. */
const firstError =
  /^⎯+ (Failed (Tests|Suites) \d+|Uncaught Exception|Unhandled (Rejection|Error)|Startup Error) ⎯+\s*/m;
const mostCharacters = 12_000;

/**
 * Returns what went wrong in a run of vitest, the first error first, and no test that has passed. `withLog` adds what
 * was printed before, which for a test on hosts says how far it got.
 */
export function errorsIn(output: string, withLog = false): string {
  const text = stripVTControlCharacters(output).replace(/^ *[✓↓] .*\n/gm, '');
  const match = firstError.exec(text);
  if (match === null) return text.slice(-mostCharacters).trim();
  const errors = text
    .slice(match.index + match[0].length)
    .slice(0, mostCharacters)
    .trim();
  return withLog
    ? `${errors}\nBefore that:\n${text.slice(0, match.index).slice(-mostCharacters / 2)}`
    : errors;
}
