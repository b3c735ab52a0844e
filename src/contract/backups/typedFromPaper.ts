// What an admin brings to a recovery: the key of the sheet, and a summary with fingerprints. Both may have been on paper.

const sheetPrefix = 'AGE-SECRET-KEY-1';
export const sheetKeyLength = 58;

/** The key has no 1, B, I or O. The others are the Cyrillic and Greek letters that look like Latin ones. */
const [looksLike, standsFor] = ['1I|OBАСЕНКМОРТХУΑΕΖΗΚΜΝΟΡΤΧΥ', 'LLL08ACEHKM0PTXYAEZHKMN0PTXY'];

/** The characters after the prefix, and any that follow the key. The prefix may be left out if there is nothing but the key. */
export function sheetCharactersIn(typed: string): string {
  const plain = Array.from(
    typed
      .normalize('NFKC')
      .toUpperCase()
      .replace(/[^\p{L}\p{N}|]/gu, ''),
  )
    .map((char) => standsFor[looksLike.indexOf(char)] ?? char)
    .join('');
  const [, afterPrefix] = plain.split('AGESECRETKEY');
  if (afterPrefix === undefined && plain.length > sheetKeyLength + 4) return '';
  const rest = afterPrefix ?? plain;
  // The 1 that ends the prefix has become an L. People take it for a part of either.
  const hasOne = rest.length > sheetKeyLength || /KEY\W{0,3}1/i.test(typed);
  return hasOne ? rest.replace(/^L/, '') : rest;
}

/** The key in a text: in any case, in groups, wrapped, quoted, or with characters that look alike. Empty if there is none. */
export function sheetKeyIn(typed: string): string {
  const found = sheetCharactersIn(typed);
  return found.length < sheetKeyLength ? '' : sheetPrefix + found.slice(0, sheetKeyLength);
}

/** 96 bits of a seal's SHA-256, in hex. */
export const fingerprintLength = 24;

/** Takes any text, such as a whole mail, however it was quoted or wrapped. */
export function fingerprintsIn(text: string): string[] {
  const plain = text
    .replace(/[=-]\r?\n(?=[\s>]{0,20}[0-9a-f])|=\r?\n|\p{Cf}/giu, '')
    .toLowerCase()
    // The IDs and the boundaries of a mail have such digits too.
    .replace(/\S+/g, (word) => (/@|^--|^boundary=/.test(word) ? '.' : word));
  const found = new Set<string>();
  for (const [stretch] of plain.matchAll(/[0-9a-f][0-9a-f\s>]*/g)) {
    const pieces = stretch.split(/[\s>]+/);
    for (let index = 0; index < pieces.length; index++) {
      const piece = pieces[index] as string;
      let [joined, last] = [piece, index];
      while (joined.length < fingerprintLength && last + 1 < pieces.length) joined += pieces[++last];
      const isWhole = piece.length >= fingerprintLength && piece.length <= 64;
      if (!isWhole && joined.length !== fingerprintLength) continue;
      found.add(joined.slice(0, fingerprintLength));
      index = last;
    }
  }
  return [...found];
}
