import { limits } from '../contract/limits.ts';
import { settingIn, textOf, unreadable, wholeNumber } from './text.ts';
import { unescaped } from './vmx.ts';

/** A part of a disk. */
export interface Extent {
  /** `RW`, `RDONLY` or `NOACCESS`. */
  access: string;
  /** Of 512 bytes. */
  sectors: number;
  /** In capitals: `FLAT`, `VMFS`, `SPARSE`, `VMFSSPARSE`, `SESPARSE`, `ZERO`, `VMFSRDM` … */
  type: string;
  /** As it is written, so it may lead anywhere. `ZERO` has none. */
  file: string | undefined;
  /** The sector of the file at which a flat extent begins. */
  offset: number;
}

/** The text that describes a VMDK disk, or one link of its chain. */
export interface Descriptor {
  /** As it is written, such as `vmfs` or `monolithicSparse`. */
  createType: string;
  /** Eight hexadecimal digits, which change when the disk is written. */
  cid: string | undefined;
  /** `cid`: what the parent's was when this link was made. */
  parent: { file: string; cid: string | undefined } | undefined;
  extents: Extent[];
  /** Bytes. */
  size: number;
  /** Its data needs a key. */
  isEncrypted: boolean;
  /** By what follows `ddb.`, in small letters: `adaptertype`, `uuid` … */
  ddb: ReadonlyMap<string, string>;
}

const what = 'The descriptor of a disk';
/** 64 TiB: more than VMware allows. */
const mostSectors = 2 ** 37;

function extentIn(line: string): Extent {
  const [, access = '', sectors, type, file, offset = '0'] =
    /^(\w+)\s+(\d+)\s+(\w+)(?:\s+"([^"]+)"(?:\s+(\d+))?)?(?:\s|$)/.exec(line) ?? [];
  const count = wholeNumber(sectors);
  const start = wholeNumber(offset);
  if (count === undefined || start === undefined || type === undefined || (!file && !/^zero$/i.test(type)))
    throw unreadable(what, `This is not an extent: ${line.slice(0, 200)}`);
  return { access: access.toUpperCase(), sectors: count, type: type.toUpperCase(), file, offset: start };
}

const cidOf = (text: string | undefined): string | undefined =>
  /^[\da-f]{1,8}$/i.test(text ?? '') ? text?.toLowerCase().padStart(8, '0') : undefined;

/** Also takes the descriptor within a sparse file, which zeros follow. Throws `invalid-input`. */
export function parseDescriptor(bytes: Uint8Array): Descriptor {
  const { text } = textOf(bytes, what, limits.diskDescriptor);
  const lines = (text.split('\0', 1)[0] ?? '').split(/[\r\n]+/).map((line) => line.trim());
  const extents = lines.filter((line) => /^(?:RW|RDONLY|NOACCESS)\s/i.test(line)).map(extentIn);
  const settings = new Map(
    lines.flatMap((line) => settingIn(line) ?? []).map(({ key, value }) => [key.toLowerCase(), value]),
  );
  const sectors = extents.reduce((sum, extent) => sum + extent.sectors, 0);
  const createType = settings.get('createtype');
  const isEncrypted = settings.has('encryption.keysafe');
  if (!isEncrypted && (createType === undefined || sectors === 0))
    throw unreadable(what, 'It names no type or no extent.');
  if (extents.length > limits.diskExtents.value)
    throw unreadable(what, `It has more than ${limits.diskExtents.value} extents.`);
  if (sectors > mostSectors) throw unreadable(what, 'The disk would be larger than 64 TiB.');
  const parentCid = cidOf(settings.get('parentcid'));
  const hint = settings.get('parentfilenamehint');
  if (!hint && parentCid !== undefined && parentCid !== 'ffffffff')
    throw unreadable(what, 'It has a parent, but does not name it.');
  return {
    createType: createType ?? '',
    cid: cidOf(settings.get('cid')),
    parent: hint ? { file: unescaped(hint, '|'), cid: parentCid } : undefined,
    extents,
    size: sectors * 512,
    isEncrypted,
    ddb: new Map(
      [...settings].flatMap(([key, value]) => (key.startsWith('ddb.') ? [[key.slice(4), value]] : [])),
    ),
  };
}
