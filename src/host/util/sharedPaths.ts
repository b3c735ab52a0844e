import { sharedFileSystems } from '../../contract/host-api/sharedFileSystems.ts';
import type { VmSource, VmSpec } from '../ports/hypervisor.ts';
import type { Mount } from '../ports/machine.ts';
import { mountOf } from './proc.ts';

export interface StorageView {
  mounts: readonly Mount[];
  /** Proven at deployment to be the same on all hosts. */
  sharedFolders: readonly string[];
}

/**
 * | source | shared |
 * |---|---|
 * | file on a network or cluster file system, or below a folder proved shared | yes |
 * | file below an automount that is idle | unknown |
 * | file elsewhere | no |
 * | network disk (rbd, iscsi, …) | yes |
 * | block device | unknown: this host cannot see whether others reach it |
 */
export function sharing(source: VmSource, view: StorageView): 'yes' | 'no' | 'unknown' {
  switch (source.kind) {
    case 'file':
      return sharingOfFile(source.real ?? source.path, view);
    case 'network':
      return 'yes';
    case 'block':
    case 'volume':
    case 'unknown':
      return 'unknown';
  }
}

function sharingOfFile(path: string, view: StorageView): 'yes' | 'no' | 'unknown' {
  if (isSharedPath(path, view)) return 'yes';
  return mountOf(path, view.mounts)?.fsType === 'autofs' ? 'unknown' : 'no';
}

const isBelow = (path: string, folder: string): boolean => path.startsWith(`${folder.replace(/\/+$/, '')}/`);

export function isSharedPath(path: string, { mounts, sharedFolders }: StorageView): boolean {
  if (sharedFolders.some((folder) => isBelow(path, folder))) return true;
  const mount = mountOf(path, mounts);
  return mount !== undefined && sharedFileSystems.has(mount.fsType);
}

/** The disks of a VM, without CD drives and empty ones. `path`: if it is a file that no other host has. */
export const disksByPlace = (
  { disks }: VmSpec,
  isShared: (path: string) => boolean,
): { target: string; path?: string }[] =>
  disks.flatMap(({ device, target, source }) => {
    if (source === undefined || (device !== 'disk' && device !== 'lun')) return [];
    const path = source.kind === 'file' ? (source.real ?? source.path) : undefined;
    return path === undefined || isShared(path) ? { target } : { target, path };
  });

export const hasLocalDisks = (spec: VmSpec, view: StorageView): boolean =>
  disksByPlace(spec, (path) => isSharedPath(path, view)).some(({ path }) => path !== undefined);

/** What another host must have mounted to reach this: a folder, or else the source itself. */
export function storagePlace(source: VmSource, view: StorageView): string {
  if (source.kind !== 'file') return describeSource(source);
  const path = source.real ?? source.path;
  if (!isSharedPath(path, view)) return path;
  const folder = view.sharedFolders.find((shared) => isBelow(path, shared));
  return folder ?? mountOf(path, view.mounts)?.folder ?? path;
}

export function describeSource(source: VmSource): string {
  switch (source.kind) {
    case 'file':
    case 'block':
      return source.path;
    case 'network':
      return `${source.protocol}:${source.name}`;
    case 'volume':
      return `pool ${source.pool}, volume ${source.volume}`;
    case 'unknown':
      return source.text;
  }
}
