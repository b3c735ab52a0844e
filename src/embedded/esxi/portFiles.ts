import { posix } from 'node:path';
import { identityIn } from '../../vmware/diskIdentity.ts';
import { below, fileOf, mountOf, mustBeNew, mustBeWritable, removeFile, storeFor } from './files.ts';
import { hidesVmx, lockOn } from './locks.ts';
import { type Esxi, type EsxiHost, refusal, type Store } from './model.ts';

export function readFile(esxi: Esxi, host: EsxiHost, path: string, limit: number): Buffer {
  const { bytes } = fileOf(host, path);
  const { store } = mountOf(host, path);
  if (path.endsWith('.vmx') && hidesVmx(esxi, host, store, path))
    throw refusal(host, 'busy', `Another host has locked ${path}.`);
  if (bytes.length > limit || /-(flat|sesparse|delta)\.vmdk$/.test(path))
    throw refusal(host, 'invalid-input', `${path} has more than ${limit} bytes.`);
  return Buffer.from(bytes);
}

export function writeFile(esxi: Esxi, host: EsxiHost, path: string, bytes: Buffer): void {
  const store = storeFor(host, path);
  if ((lockOn(store, path)?.mount.host ?? host) !== host)
    throw refusal(host, 'busy', `Another host has locked ${path}.`);
  const before = store.files.get(path);
  if (before?.admins === true && !path.endsWith('.vmx')) esxi.record.lost.push(path);
  store.files.set(path, { room: 0, admins: false, ...before, bytes: Buffer.from(bytes) });
  const uuid = before?.link && identityIn(bytes).get('uuid')?.replace(/[ -]/g, '');
  if (before?.link !== undefined && uuid !== undefined)
    before.link.disk.uuid = uuid.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  for (const vm of host.vms.values()) if (vm.vmx === path) vm.edited = true;
}

export function list(host: EsxiHost, folder: string): string[] {
  const { store } = mountOf(host, folder);
  if (store.access === 'denied') mustBeWritable(host, store);
  if (!store.folders.has(folder)) throw refusal(host, 'not-found', `There is no folder ${folder}.`);
  const paths = below(store, folder).filter((path) => posix.dirname(path) === folder);
  return paths.map((path) => posix.basename(path)).sort();
}

function mustBeUnlocked(host: EsxiHost, store: Store, paths: readonly string[]): void {
  const locked = paths.find((path) => lockOn(store, path) !== undefined);
  if (locked !== undefined) throw refusal(host, 'busy', `${locked} is in use.`);
}

export function renameFolder(host: EsxiHost, from: string, to: string): void {
  const store = mustBeNew(host, to);
  if (!store.folders.has(from)) throw refusal(host, 'not-found', `${store.name} has no folder ${from}.`);
  const paths = [from, ...below(store, from)];
  mustBeUnlocked(host, store, paths);
  for (const path of paths) {
    const moved = to + path.slice(from.length);
    if (store.folders.delete(path)) store.folders.add(moved);
    const file = store.files.get(path);
    if (file === undefined) continue;
    store.files.delete(path);
    store.files.set(moved, file);
    if (file.link !== undefined) file.link.path = moved;
  }
}

export function removeOwnFolder(esxi: Esxi, host: EsxiHost, folder: string, prefix: string): void {
  const name = /^\/vmfs\/volumes\/[^/]+\/([^/]+)$/.exec(folder)?.[1];
  if (name?.startsWith(prefix) !== true)
    throw refusal(host, 'not-permitted', `Minime did not make ${folder}.`);
  const { store } = mountOf(host, folder);
  mustBeWritable(host, store);
  const paths = [folder, ...below(store, folder)];
  mustBeUnlocked(host, store, paths);
  for (const path of paths) {
    if (store.files.get(path)?.admins === true) esxi.record.lost.push(path);
    store.folders.delete(path);
    removeFile(esxi, store, path);
  }
}
