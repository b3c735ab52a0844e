import { limits } from '../../contract/limits.ts';
import { textOf, unreadable } from '../text.ts';

/** The checksums in the `.mf` of an OVF package. Throws `invalid-input`. */
export function parseManifest(bytes: Uint8Array): { file: string; algorithm: string; digest: string }[] {
  const lines = textOf(bytes, 'The manifest', limits.ovfFile).text.split(/[\r\n]+/);
  return lines
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .map((line) => {
      const [, bits, file = '', digest = ''] =
        /^SHA(?:2?-)?(1|256|512) ?\((.{1,1000})\) ?= ?([\da-f]{40,128})$/i.exec(line) ?? [];
      if (bits === undefined)
        throw unreadable('The manifest', `This is not a checksum: ${line.slice(0, 200)}`);
      return { file, algorithm: `sha${bits}`, digest: digest.toLowerCase() };
    });
}
