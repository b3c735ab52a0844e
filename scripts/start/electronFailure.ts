import { printableLine } from '../../src/contract/printable.ts';
import type { Ending } from './foreground.ts';

const LONGEST_QUOTE = 300;

export const NO_SANDBOX = 'this system does not let it set up its sandbox';

/** What the loaders of Linux and macOS, Chromium and the shell print before they give up. */
const knownCauses: readonly [RegExp, (found: string) => string][] = [
  [/SUID sandbox helper|No usable sandbox|Failed to move to new namespace/, () => NO_SANDBOX],
  [
    /(?:error while loading shared libraries|Library not loaded): ([^\s:]+)/,
    (name) => `the library ${name} is missing`,
  ],
  [/version [`'](\S+)' not found/, (version) => `it needs a newer system, with ${version}`],
  [
    /Missing X server|cannot open display|Failed to connect to Wayland display/,
    () => 'it cannot connect to the display',
  ],
  [/^Minime could not start: (.+)/m, (reason) => reason],
];

/** Windows prints nothing then. */
const DLL_NOT_FOUND = 0xc0000135;

export function describeEnding(ending: Ending): string {
  if ('error' in ending) return `could not be run: ${ending.error.message}`;
  return ending.signal === null ? `ended with exit code ${ending.code}` : `was ended by ${ending.signal}`;
}

/** Why Electron ended before it had a window, as part of one line. `said` is its standard error. */
export function whyNoWindow(ending: Ending, said: string): string {
  if ('code' in ending && ending.code === DLL_NOT_FOUND) return 'one of its DLL files is missing';
  for (const [pattern, explain] of knownCauses) {
    const match = pattern.exec(said);
    if (match !== null) return explain(quote(match[1] ?? ''));
  }
  const lines = said.trim().split('\n');
  const line = quote(lines.find((each) => /FATAL|^\w*Error\b/.test(each)) ?? lines.at(-1) ?? '');
  return `it ${describeEnding(ending)}${line === '' ? '' : `: ${line}`}`;
}

/** Without the process, time and source file that Chromium puts first. */
const quote = (line: string): string =>
  printableLine(
    line
      .trim()
      .replace(/^\[\S*\] |\.$/g, '')
      .slice(0, LONGEST_QUOTE),
  );
