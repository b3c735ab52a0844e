/** SMBIOS stores the first three groups of a UUID with their lowest byte first. Its own inverse. */
const reversed = (bytes: readonly string[]): string[] =>
  [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15].map((at) => bytes[at] ?? '');

const bytesOf = (uuid: string): string[] => uuid.toLowerCase().replace(/[\s-]/g, '').match(/../g) ?? [];

/**
 * The UUID that the guest sees, from `uuid.bios` or the API's `config.uuid`. Given to QEMU, it puts the same bytes into
 * SMBIOS. Undefined if the text is no UUID, or only zeros.
 */
export function guestUuid(biosOrApiUuid: string): string | undefined {
  if (!/^(?!0+$)[\da-f]{32}$/i.test(biosOrApiUuid.replace(/[\s-]/g, ''))) return undefined;
  return reversed(bytesOf(biosOrApiUuid))
    .join('')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** The text of `uuid.bios` for a guest that is to see this UUID. */
export function biosUuid(uuid: string): string {
  const bytes = reversed(bytesOf(uuid));
  return `${bytes.slice(0, 8).join(' ')}-${bytes.slice(8).join(' ')}`;
}
