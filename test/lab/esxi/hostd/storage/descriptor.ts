import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { at } from '../host.ts';
import { Fault } from '../values.ts';
import { bracketed, canonical, fileNotFound } from './datastores.ts';

export const sector = 512;

/** The text file of one link of a disk. Paths are absolute. */
export interface Descriptor {
  path: string;
  cid: string;
  parentCid: string;
  createType: string;
  size: number;
  extent: string;
  parent: string | undefined;
  tracking: string | undefined;
  /** `ddb.` entries, without that prefix. */
  ddb: Record<string, string>;
}

export const newCid = (): string => `7${randomBytes(4).toString('hex').slice(1)}`;
export const beside = (path: string, suffix: string): string => path.replace(/\.vmdk$/, `-${suffix}.vmdk`);

/** As VMware writes a UUID: `56 4d … bc-1b … b6`. */
export const spaced = (hex: string): string =>
  [hex.slice(0, 16), hex.slice(16, 32)].map((half) => half.replace(/..(?!$)/g, '$& ')).join('-');

export const fileFault = (path: string, text: string): Fault =>
  new Fault('FileFault', text, { file: bracketed(path) });

export function readDescriptor(path: string): Descriptor {
  if (!existsSync(at(path))) throw fileNotFound(bracketed(path));
  const stat = statSync(at(path));
  const text = stat.isFile() && stat.size < 65_536 ? readFileSync(at(path), 'utf8') : '';
  const value = (key: string): string | undefined =>
    new RegExp(`^${key}\\s*=\\s*"?(.*?)"?\\r?$`, 'm').exec(text)?.[1];
  const [, sectors, extent] = /^RW (\d+) VMFS(?:SPARSE|RDM)? "(.+)"\r?$/m.exec(text) ?? [];
  const cid = value('CID');
  const createType = value('createType');
  if (extent === undefined || cid === undefined || createType?.startsWith('vmfs') !== true) {
    throw fileFault(path, 'The file specified is not a virtual disk');
  }
  const near = (name: string | undefined): string | undefined =>
    name === undefined ? undefined : canonical(name, dirname(path));
  const ddb = [...text.matchAll(/^ddb\.(\S+)\s*=\s*"(.*)"/gm)].map(
    ([, key = '', entry = '']) => [key, entry] as const,
  );
  return {
    path,
    cid,
    parentCid: value('parentCID') ?? 'ffffffff',
    createType,
    size: Number(sectors) * sector,
    extent: canonical(extent, dirname(path)),
    parent: near(value('parentFileNameHint')),
    tracking: near(value('changeTrackPath')),
    ddb: Object.fromEntries(ddb),
  };
}

export function writeDescriptor(link: Descriptor): void {
  const name = (path: string): string => (dirname(path) === dirname(link.path) ? basename(path) : path);
  const flatType = link.createType === 'vmfs' ? 'VMFS' : 'VMFSRDM';
  const lines = [
    '# Disk DescriptorFile',
    `version=${link.tracking === undefined ? 1 : 3}`,
    'encoding="UTF-8"',
    `CID=${link.cid}`,
    `parentCID=${link.parentCid}`,
    `createType="${link.createType}"`,
    ...(link.parent === undefined ? [] : [`parentFileNameHint="${name(link.parent)}"`]),
    '',
    '# Extent description',
    `RW ${link.size / sector} ${link.parent === undefined ? flatType : 'VMFSSPARSE'} "${name(link.extent)}"`,
    '',
    ...(link.tracking === undefined
      ? []
      : ['# Change Tracking File', `changeTrackPath="${name(link.tracking)}"`, '']),
    '# The Disk Data Base',
    '#DDB',
    '',
    ...Object.entries(link.ddb).map(([key, value]) => `ddb.${key} = "${value}"`),
  ];
  writeFileSync(at(link.path), `${lines.join('\n')}\n`, { mode: 0o600 });
}

/** The link and its parents, the base last. */
export function readChain(path: string): [Descriptor, ...Descriptor[]] {
  const chain: [Descriptor, ...Descriptor[]] = [readDescriptor(path)];
  for (let child = chain[0]; child.parent !== undefined;) {
    const parent = readDescriptor(child.parent);
    if (parent.cid !== child.parentCid || chain.length > 255) {
      throw fileFault(path, 'The parent virtual disk has been modified since the child was created');
    }
    chain.push(parent);
    child = parent;
  }
  return chain;
}
