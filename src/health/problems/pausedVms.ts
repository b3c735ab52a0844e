import { storageAt } from '../../contract/host-api/storage.ts';
import { isStuck, type Pause, pauseText } from '../../contract/vm/vm.ts';
import { count, firstOf, formatBytes } from '../../util/words.ts';
import type { VmProblem } from '../site/vmProblem.ts';
import type { VmStorageRow } from '../site/vmStorage.ts';
import type { VmRow } from '../site/vms.ts';

/** Number of VMs that a finding names before "and n more". */
const named = 8;

interface Group {
  reason: Pause['reason'];
  /** The folder or device that failed. */
  place: string | undefined;
  storage: VmStorageRow | undefined;
  rows: VmRow[];
}

/**
 * VMs that were paused by a storage error, not by an admin. One finding per storage, with the button that
 * resumes them.
 */
export function pausedProblems(rows: readonly VmRow[], storage: readonly VmStorageRow[]): VmProblem[] {
  const groups = new Map<string, Group>();
  for (const row of rows) {
    const { pause } = row.shown.vm;
    if (!row.live || row.state !== 'paused' || pause === undefined || !isStuck(pause)) continue;
    const found = pause.reason === 'fault' ? { place: row.uuid } : placeOf(row, pause, storage);
    const key = `${pause.reason} ${found.place ?? ''}`;
    const group = groups.get(key) ?? { storage: undefined, ...found, reason: pause.reason, rows: [] };
    group.rows.push(row);
    groups.set(key, group);
  }
  return [...groups.values()].map(problemOf);
}

function placeOf(
  { shown }: VmRow,
  { disks }: Pause,
  rows: readonly VmStorageRow[],
): Pick<Group, 'place' | 'storage'> {
  const failed = shown.vm.disks.filter(({ target }) => disks.includes(target));
  // If the host does not report which disk failed, it can only be the VM's only disk.
  const [disk] = failed.length > 0 ? failed : shown.vm.disks.length === 1 ? shown.vm.disks : [];
  const source = disk?.source;
  const here = rows.filter(({ hosts }) => hosts.some(({ id }) => id === shown.host.id));
  const storage = source === undefined ? undefined : storageAt(source, here);
  return { place: storage?.folder ?? source, storage };
}

function problemOf({ reason, place, storage, rows }: Group): VmProblem {
  const [first] = rows;
  const one = rows.length === 1 && first !== undefined;
  const who = one ? `${first.name} is` : `${count(rows.length, 'VM')} are`;
  const why = one ? pauseText[reason] : pauseText[reason].replace(/^its/, 'their');
  const free = reason === 'no-space' && storage?.space ? `, ${formatBytes(storage.space.free)} free` : '';
  const where = reason === 'fault' || place === undefined ? '' : ` (${place}${free})`;
  const names = rows.map(({ name }) => name);
  const hosts = [...new Set(rows.map(({ shown }) => shown.host.name))].sort();
  const remedies: Partial<Record<Pause['reason'], string>> = {
    'no-space': `Free space${place === undefined ? '' : ` on ${place}`}, then resume ${one ? 'it' : 'them'}.`,
    'io-error': `Repair the storage${place === undefined ? '' : ` of ${place}`}, then resume ${one ? 'it' : 'them'}.`,
    fault: 'Look at its console, then power it off and start it again.',
  };
  return {
    host: one ? first.shown.host : null,
    finding: {
      id: 'vms-paused',
      severity: 'error',
      subject: `${reason} ${place ?? ''}`,
      title: `${who} paused: ${why}${where}`,
      cause: one
        ? `It stays paused on ${first.shown.host.name} until an admin resumes it.`
        : `${firstOf(names, named)}. They stay paused on ${hosts.join(', ')} until an admin resumes them.`,
      remedy: remedies[reason],
    },
    ...(reason === 'fault'
      ? {}
      : {
          resume: hosts.map((node) => ({
            node,
            uuids: rows.filter(({ shown }) => shown.host.name === node).map(({ uuid }) => uuid),
          })),
        }),
  };
}
