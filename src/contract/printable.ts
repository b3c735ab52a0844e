/** Control characters other than tab and line feed, line separators, and those that reverse the direction of text. */
const unprintable = /(?![\t\n])[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * Text that a terminal shows and does not obey. Escapes are written as in JSON, so a JSON document keeps its
 * meaning.
 */
export const printable = (text: string): string =>
  text.replaceAll('\r\n', '\n').replace(unprintable, escaped);

/** The same for a name in a list, which must not begin a line of its own. */
export const printableLine = (text: string): string => printable(text.replace(/[\r\n]/g, escaped));
