import { type Copy } from '../../../../contract/vm/copies.ts';
import { type Datastore } from '../../../../contract/vmware/vmwareState.ts';
import { type Reached } from '../../../cluster/vmware-access/reach.ts';
import { vmwareCopyId } from '../../../store/register/entry.ts';

export const fileStemOf = (name: string): string =>
  name.replace(/[^\w.-]+/g, '_').replace(/^(minime-|[.-])/, '_$1');

/** A copy goes by its path, and a silent Workstation machine may have one at the same path on its own disk. */
export async function freeFolder(
  { vmware }: Reached,
  { path }: Pick<Datastore, 'path'>,
  base: string,
  others: readonly Copy[],
): Promise<string> {
  const taken = new Set(await vmware.list(path));
  const isOfOther = (name: string): boolean =>
    others.some(({ id }) => id.startsWith(vmwareCopyId(`${path}/${name}/`)));
  let name = base;
  for (let number = 2; taken.has(name) || isOfOther(name); number++) name = `${base}-${number}`;
  return `${path}/${name}`;
}
