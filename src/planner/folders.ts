import { type HostPlaces } from '../contract/console-api/hostGlance.ts';

export type FolderUse = 'disks' | 'backups' | 'vault' | 'restore' | 'import';
type Folder = HostPlaces['folders'][number];

/** The folders of a host that suit a use, and the one to propose, if nothing speaks against it. `needed`: bytes. */
export function foldersFor(
  use: FolderUse,
  all: readonly Folder[],
  needed: number,
): { offered: Folder[]; best: string | undefined } {
  const those = (kind: Folder['kind']): Folder[] =>
    all.filter((each) => each.kind === kind).sort((one, other) => (other.free ?? -1) - (one.free ?? -1));
  const fits = ({ free, isFat }: Folder): boolean => !isFat && free !== null && free > needed;
  const once = (folders: Folder[]): Folder[] =>
    folders.filter(({ path }, index) => folders.findIndex((each) => each.path === path) === index);
  const repositories = those('repository');
  if (use === 'restore')
    return { offered: repositories, best: repositories.length === 1 ? repositories[0]?.path : undefined };
  if (use === 'import') return { offered: those('import'), best: undefined };
  // A pool without disks is not proposed: libvirt's tools make one of each folder with a CD image.
  if (use === 'disks')
    return {
      offered: once([
        ...those('disks'),
        ...those('pool'),
        ...those('mount').filter(({ path }) => path !== '/'),
      ]),
      best: those('disks').find(fits)?.path,
    };
  // A host refuses to make a repository on its system disk.
  const mounts = those('mount').filter(({ path }) => use === 'vault' || path !== '/');
  const fresh = mounts.map((mount) => ({
    ...mount,
    path: `${mount.path === '/' ? '/srv' : mount.path}/minime-${use}`,
  }));
  if (use === 'vault') return { offered: fresh, best: undefined };
  const offered = once([...repositories, ...fresh]).sort(
    (one, other) => Number(one.beside !== undefined) - Number(other.beside !== undefined),
  );
  return {
    offered,
    best: offered.find((each) => each.kind === 'mount' && each.beside === undefined && fits(each))?.path,
  };
}
