/** In characters, without the ending. */
const longestName = 60;
/** Many file systems allow 255 bytes, of which the ending, a number and the mark of an unfinished file take some. */
const mostBytes = 200;

/**
 * Makes a file name from a guest safe for the admin's computer. Removes what Windows, macOS or Linux do not
 * allow, and invisible characters, which can make a program look like a picture.
 */
export function cleanName(name: string): string {
  const clean = name
    .replace(/[\p{C}/\\:*?"<>|]/gu, '_')
    .trim()
    .replace(/\.+$/, '');
  const { start, end } = parts(clean);
  const kept = Array.from(start).slice(0, longestName);
  while (Buffer.byteLength(kept.join('')) > mostBytes) kept.pop();
  const short = kept.join('') + end;
  if (short === '') return 'file';
  // Windows reserves these names for devices, whatever follows the first dot.
  return /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i.test(short) ? `_${short}` : short;
}

/** `etc.tar.gz`, `etc (2).tar.gz`, … */
export function numbered(name: string, number: number): string {
  const { start, end } = parts(name);
  return number === 1 ? name : `${start} (${number})${end}`;
}

function parts(name: string): { start: string; end: string } {
  const [end = ''] = /(?<=.)(\.tar)?\.[a-z\d]{1,8}$/i.exec(name) ?? [];
  return { start: name.slice(0, name.length - end.length), end };
}
