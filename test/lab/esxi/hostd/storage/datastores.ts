import { execFileSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { capacityFile, type Datastore, locksFolder, volumeFolder } from '../../record.ts';
import { at, record, site } from '../host.ts';
import { Fault } from '../values.ts';

export const pathOf = ({ id }: Datastore): string => `/vmfs/volumes/${id}`;
export const isAccessible = ({ shared }: Datastore): boolean => !(shared && record.storageLost);

const mounted = new Set<string>();

/** Mounts what the host reaches, and takes away the rest. */
export function mountDatastores(): void {
  for (const datastore of record.datastores) {
    const path = at(pathOf(datastore));
    const link = at(`/vmfs/volumes/${datastore.name}`);
    if (!isAccessible(datastore)) {
      if (mounted.delete(datastore.id)) execFileSync('umount', ['--lazy', path]);
      if (existsSync(path)) rmdirSync(path);
    } else if (!mounted.has(datastore.id)) {
      mkdirSync(path, { recursive: true });
      execFileSync('mount', ['--bind', volumeFolder(site, datastore.id), path]);
      mounted.add(datastore.id);
      if (!existsSync(link)) symlinkSync(datastore.id, link);
    }
  }
}

export const fileNotFound = (file: string): Fault =>
  new Fault('FileNotFound', `File ${file} was not found`, { file });

export function datastoreOf(path: string): Datastore {
  const datastore = record.datastores.find((one) => path.startsWith(`${pathOf(one)}/`));
  if (datastore === undefined) throw fileNotFound(path);
  return datastore;
}

/** The path by the ID of its datastore. Its folder must exist, and lie in a datastore. */
export function canonical(path: string, from = '/'): string {
  const absolute = resolve(from, path);
  if (!existsSync(at(dirname(absolute)))) throw fileNotFound(path);
  const found = `${realpathSync(at(dirname(absolute)))}/${basename(absolute)}`;
  if (!found.startsWith(at('/vmfs/volumes/'))) throw fileNotFound(path);
  const result = found.slice(at('').length);
  datastoreOf(result);
  return result;
}

/** `[shared] web/web.vmx`. */
export function bracketed(path: string): string {
  const datastore = record.datastores.find((one) => path.startsWith(`${pathOf(one)}/`));
  return datastore === undefined
    ? `[] ${path}`
    : `[${datastore.name}] ${path.slice(pathOf(datastore).length + 1)}`;
}

function usedBelow(path: string): number {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined || !stat.isDirectory()) return (stat?.blocks ?? 0) * 512;
  try {
    return readdirSync(path).reduce((sum, name) => sum + usedBelow(`${path}/${name}`), 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}

/** Also tells `vmkernel.c` whether it is full. */
export function spaceOf({ id }: Datastore): { capacity: number; free: number } {
  const capacity = Number(readFileSync(capacityFile(site, id), 'utf8'));
  const free = Math.max(0, capacity - usedBelow(volumeFolder(site, id)));
  const mark = `${locksFolder(site)}/${id}.full`;
  if (free === 0) writeFileSync(mark, '');
  else rmSync(mark, { force: true });
  return { capacity, free };
}

export function setFree(datastore: Datastore, bytes: number): void {
  const path = capacityFile(site, datastore.id);
  // Never empty for a moment: other hosts read it.
  writeFileSync(path, String(usedBelow(volumeFolder(site, datastore.id)) + bytes).padEnd(20), { flag: 'r+' });
  spaceOf(datastore);
}

export function requireSpace(file: string, bytes: number): void {
  const datastore = datastoreOf(file);
  if (spaceOf(datastore).free >= bytes) return;
  const fields = { file: bracketed(file), datastore: datastore.name };
  throw new Fault('NoDiskSpace', `Insufficient disk space on datastore '${datastore.name}'.`, fields);
}
