import { isUtf8 } from 'node:buffer';

/** Only bytes from here on can be invalid UTF-8. */
const firstByte = 0x80;
const firstStandIn = 0xdc80;
const longestCharacter = 4;

/**
 * A file name as text. Bytes that are not valid UTF-8 become lone surrogates, which valid UTF-8 never
 * contains (like Python's `surrogateescape`).
 */
export function textOf(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString('utf8');
  let text = '';
  for (let at = 0; at < bytes.length;) {
    const length = characterAt(bytes, at);
    text +=
      length === 0
        ? String.fromCharCode(firstStandIn - firstByte + (bytes[at] ?? 0))
        : bytes.toString('utf8', at, at + length);
    at += Math.max(1, length);
  }
  return text;
}

/** Length in bytes of the UTF-8 character that begins at `at`; 0 if none does. */
function characterAt(bytes: Buffer, at: number): number {
  for (let length = 1; length <= longestCharacter && at + length <= bytes.length; length++)
    if (isUtf8(bytes.subarray(at, at + length))) return length;
  return 0;
}

/** The reverse of `textOf`. */
export function bytesOf(text: string): Buffer {
  const parts = text.split(/([\u{dc80}-\u{dcff}])/u);
  return Buffer.concat(
    parts.map((part, index) =>
      // Every second part is a separator, that is, a byte that is not valid UTF-8.
      index % 2 === 0 ? Buffer.from(part) : Buffer.from([part.charCodeAt(0) - firstStandIn + firstByte]),
    ),
  );
}
