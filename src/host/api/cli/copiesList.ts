import pMap from 'p-map';
import type { CopyEntry, Sighting } from '../../../contract/vm/copies.ts';
import { locateCopies } from '../../copies/locate.ts';
import { utcTime } from '../../copies/words.ts';
import type { Host } from '../../host.ts';
import { type NamedVm, outdatedSince, type Standing, standingOf } from '../../store/register/entry.ts';

interface ListedCopy extends Sighting {
  standing: Standing;
  outdatedAt: number | undefined;
}

interface CopiesOfVm extends NamedVm {
  copies: ListedCopy[];
  /** Hosts that are off or do not answer. They may have further copies. */
  silentHosts: string[];
}

export async function copiesOfVm(host: Host, entry: CopyEntry): Promise<CopiesOfVm> {
  const { copies, silent, off, silentVmware } = await locateCopies(host, entry.uuid);
  return {
    uuid: entry.uuid,
    name: entry.name,
    copies: copies.map(({ id, host: where, power, silent: isSilent }) => {
      const standing = standingOf(entry, id);
      const outdatedAt = standing === 'outdated' ? outdatedSince(entry, id) : undefined;
      return { id, host: where, power, silent: isSilent, standing, outdatedAt };
    }),
    silentHosts: [...silent.map((each) => each.host), ...off, ...silentVmware].sort(),
  };
}

export async function listCopies(host: Host, entries: readonly CopyEntry[]): Promise<CopiesOfVm[]> {
  const vms = await pMap(entries, (entry) => copiesOfVm(host, entry), { concurrency: 8 });
  return vms.sort((a, b) => a.name.localeCompare(b.name));
}

const standingWords: Record<Standing, string> = {
  current: 'the VM',
  pending: 'about to become the VM',
  outdated: 'outdated',
  disputed: 'disputed',
};

function copyLine({ id, host, power, silent, standing, outdatedAt }: ListedCopy): string {
  const since = outdatedAt === undefined ? '' : ` since ${utcTime(outdatedAt)}`;
  return `  ${host}: ${standingWords[standing]}${since}, ${silent === true ? 'no answer' : `power ${power}`} (${id})`;
}

export const copiesLines = ({ uuid, name, copies, silentHosts }: CopiesOfVm): string[] => [
  `${name} (${uuid})`,
  ...copies.map(copyLine),
  ...(copies.every(({ standing }) => standing === 'outdated')
    ? ['  No host that answers has the copy that is the VM.']
    : []),
  ...(silentHosts.length === 0 ? [] : [`  No answer from ${silentHosts.join(', ')}, which may have a copy.`]),
];
