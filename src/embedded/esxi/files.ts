import { posix } from 'node:path';
import { ddbUuid } from '../../vmware/diskIdentity.ts';
import { uuidOf } from '../description.ts';
import { Link } from './link.ts';
import { type Esxi, type EsxiHost, type Mount, refusal, type Store, type StoredFile } from './model.ts';

const nothing = Buffer.alloc(0);

export const findMount = (host: EsxiHost, path: string): Mount | undefined =>
  host.mounts.find(({ store }) => path === store.path || path.startsWith(`${store.path}/`));

export function mountOf(host: EsxiHost, path: string): Mount {
  const mount = findMount(host, path);
  if (mount === undefined) throw refusal(host, 'not-found', `${path} is on no datastore of ${host.name}.`);
  if (!mount.accessible) throw refusal(host, 'storage', `${host.name} cannot reach ${mount.store.name}.`);
  return mount;
}

/** As hostd remembers it, so also without access to the datastore. */
export const findFile = (host: EsxiHost, path: string): StoredFile | undefined =>
  findMount(host, path)?.store.files.get(path);

export function fileOf(host: EsxiHost, path: string): StoredFile {
  const file = mountOf(host, path).store.files.get(path);
  if (file === undefined) throw refusal(host, 'not-found', `There is no file ${path}.`);
  return file;
}

export function linkOf(host: EsxiHost, path: string): Link {
  const { link } = fileOf(host, path);
  if (link === undefined) throw refusal(host, 'tool-failed', `${path} is not a virtual disk.`);
  return link;
}

export function mustBeWritable(host: EsxiHost, { name, access }: Store): void {
  if (access === 'read-only') throw refusal(host, 'storage', `${name}: Read-only file system`);
  if (access === 'denied') throw refusal(host, 'tool-failed', `${name}: Permission denied`);
}

/** The datastore on which `path` can be created. */
export function storeFor(host: EsxiHost, path: string): Store {
  const { store } = mountOf(host, path);
  mustBeWritable(host, store);
  const folder = posix.dirname(path);
  if (!store.folders.has(folder)) throw refusal(host, 'not-found', `There is no folder ${folder}.`);
  if (store.used >= store.capacity) throw refusal(host, 'storage', `${store.name} has no space left.`);
  return store;
}

export function mustBeNew(host: EsxiHost, path: string): Store {
  const store = storeFor(host, path);
  if (store.files.has(path) || store.folders.has(path)) throw refusal(host, 'conflict', `${path} exists.`);
  return store;
}

/** Takes room on a datastore, or gives it back. */
export function use(esxi: Esxi, store: Store, bytes: number): void {
  store.used += bytes;
  for (const { host } of store.mounts) esxi.changed(host);
}

export function removeFile(esxi: Esxi, store: Store, path: string): void {
  use(esxi, store, -(store.files.get(path)?.room ?? 0));
  store.files.delete(path);
  store.locks.delete(path);
}

export const newLink = (esxi: Esxi, path: string, size: number): Link =>
  new Link({ uuid: uuidOf(`${path} ${esxi.unique()}`), epoch: undefined, step: 1, lies: false }, path, size);

export function extentOf(store: Store, { path, parent }: Link): string {
  const delta = store.type === 'vmfs' ? 'sesparse' : 'delta';
  return path.replace(/(\.vmdk)?$/, `-${parent === undefined ? 'flat' : delta}.vmdk`);
}

/** Creates the files of a link. Its extent has only a name: the content is in the link. */
export function addLink(esxi: Esxi, store: Store, link: Link, room: number, admins: boolean): void {
  const extent = extentOf(store, link);
  const [type, extentType] =
    link.parent === undefined
      ? ['vmfs', 'VMFS']
      : store.type === 'vmfs'
        ? ['seSparse', 'SESPARSE']
        : ['vmfsSparse', 'VMFSSPARSE'];
  const lines = [
    '# Disk DescriptorFile',
    'version=1',
    'CID=fffffffe',
    `parentCID=${link.parent === undefined ? 'ffffffff' : 'fffffffe'}`,
    `createType="${type}"`,
    ...(link.parent === undefined ? [] : [`parentFileNameHint="${posix.basename(link.parent.path)}"`]),
    `RW ${link.size / 512} ${extentType} "${posix.basename(extent)}"`,
    ...(link.parent === undefined ? [`ddb.uuid = "${ddbUuid(link.disk.uuid)}"`] : []),
  ];
  store.files.set(link.path, { bytes: Buffer.from(`${lines.join('\n')}\n`), room, admins, link });
  if (store.type !== 'vsan') store.files.set(extent, { bytes: nothing, room: 0, admins });
  use(esxi, store, room);
}

/** The paths of all files and folders in `folder`, at any depth. */
export const below = (store: Store, folder: string): string[] =>
  [...store.folders, ...store.files.keys()].filter((path) => path.startsWith(`${folder}/`));
