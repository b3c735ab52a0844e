/**
 * Makes a test from a list of patterns that white space separates. `*` stands for any text, `#` for a number, and `(a|b)` for
 * either. Letter case does not matter.
 */
export function oneOf(patterns: string): (text: string) => boolean {
  const source = patterns.trim().replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('#', '\\d+');
  const pattern = new RegExp(`^(?:${source.split(/\s+/).join('|')})$`, 'is');
  return (text) => pattern.test(text.slice(0, 300));
}
