import type { ChosenVms } from './backup.ts';

export function isChosen(vms: ChosenVms, { uuid, name }: { uuid: string; name: string }): boolean {
  switch (vms.kind) {
    case 'all':
      return !vms.except.includes(uuid);
    case 'only':
      return vms.vms.includes(uuid);
    case 'named':
      return patternsIn(vms.pattern).some((pattern) => matches(pattern, name));
  }
}

/** The parts of a list of patterns that none of these names fits. */
export function unmatchedPatterns(text: string, names: readonly string[]): string[] {
  const fits = (pattern: string): boolean => names.some((name) => matches(pattern, name));
  return fits(text) ? [] : partsOf(text).filter((part) => part !== '' && !patternsIn(part).some(fits));
}

const partsOf = (text: string): string[] => text.split(/[,;|]/).map((part) => part.trim());

/** A name may contain commas and spaces itself, so the whole text counts too. "web *" is one pattern, not "web" and all. */
function patternsIn(text: string): string[] {
  const parts = partsOf(text);
  const words = parts
    .map((part) => part.split(/\s+/))
    .filter((some) => some.every((word) => /[^*?]/.test(word) && /[*?]/.test(word)));
  return [text, ...parts, ...words.flat()];
}

/** `*` matches any text, `?` one character. Not a regular expression: an admin could write one that never finishes. */
function matches(pattern: string, name: string): boolean {
  const letters = Array.from(name.toLowerCase());
  // Whether the pattern so far matches the first so many letters.
  let reached = [true, ...letters.map(() => false)];
  for (const sign of pattern.toLowerCase()) {
    const [before, first] = [reached, reached.indexOf(true)];
    reached = before.map((_, at) =>
      sign === '*'
        ? first >= 0 && at >= first
        : before[at - 1] === true && (sign === '?' || sign === letters[at - 1]),
    );
  }
  return reached.at(-1) === true;
}
