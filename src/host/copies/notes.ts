import type { CopyEntry } from '../../contract/vm/copies.ts';
import { lossInWords } from '../../contract/vm/replicas.ts';
import type { Host } from '../host.ts';
import { readVmwareSettings } from '../vmware/hosts/settings.ts';
import type { NamedVm } from './entry.ts';
import { isPointOf } from './entry.ts';
import type { Located } from './locate.ts';
import { poll } from './poll.ts';
import { knownCopies } from './store.ts';
import { lastSeenVms, listedHosts } from './vmLists.ts';
import { generationText } from './words.ts';
/** What the preview of a restore says about other copies. */

/** Hosts that may have the VM and start it, whatever the record says. */
export async function oldHostNotes(
  host: Host,
  { uuid, name }: NamedVm,
  { off, notUpdated, copies, silentVmware }: Located,
  wasOnVmware: boolean,
): Promise<string[]> {
  const seen = (await lastSeenVms(host)).get(uuid);
  const listed = off.length === 0 ? [] : await listedHosts(host);
  const fateOn = (other: string): string => {
    if (!listed.includes(other))
      return `${other} has never reported its VMs. It may have an older host program, or libvirt's autostart, and then starts it at its next boot.`;
    if (seen?.host === other && seen.startsByItself === true)
      return `Its autostart was left to libvirt, so it runs twice once ${other} boots.`;
    return 'It is kept, and does not start unless libvirt still has its autostart.';
  };
  const notes = [
    ...(off.length === 0 ? [] : await replicaNotes(host, { uuid, name }, off)),
    ...(silentVmware.length === 0 ? [] : await esxiReplicaNotes(host, { uuid, name })),
    ...off.map(
      (other) =>
        `${other} is off. If it has ${name}, that copy becomes outdated, even if its data is newer. ${fateOn(other)}`,
    ),
    ...notUpdated.map(
      (other) => `${other} has an older host program, which would start an outdated copy. Update it.`,
    ),
  ];
  if (wasOnVmware && seen === undefined && copies.length + silentVmware.length === 0)
    notes.push(
      `None of Minime's hosts has ${name}. If another VMware host has, keep it off there: it would run twice.`,
    );
  return notes;
}

const replicaNote = (holder: string, name: string, lossS: number): string =>
  `${holder} has a replica of ${name} that lacks at most ${lossInWords(lossS)}, and is given up with this. To keep that data, start the VM from its replica instead.`;

async function esxiReplicaNotes(host: Host, { uuid, name }: NamedVm): Promise<string[]> {
  const { answers } = await poll(host, 'members', (other) =>
    host.peers.call(other, 'replica.list', {}, { timeoutMs: 10_000 }),
  );
  return [...answers.values()].flatMap(({ onEsxi = {} }) => {
    const { host: holder = '', lossS } = onEsxi[uuid] ?? {};
    return lossS === undefined ? [] : replicaNote(holder, name, lossS);
  });
}

async function replicaNotes(host: Host, { uuid, name }: NamedVm, off: readonly string[]): Promise<string[]> {
  if (!(await knownCopies(host)).has(uuid)) return [];
  const { answers } = await poll(host, 'members', (other) =>
    host.peers.call(other, 'replica.list', {}, { timeoutMs: 10_000 }),
  );
  return [...answers].flatMap(([other, { held }]) =>
    held.flatMap(({ lossS, ...replica }) =>
      replica.uuid === uuid && lossS !== undefined && off.includes(replica.from)
        ? replicaNote(other, name, lossS)
        : [],
    ),
  );
}

/** For a VM that comes to another Linux host. */
export async function keptAutostartNotes(
  host: Host,
  { uuid }: NamedVm,
  isOfVmware: boolean,
): Promise<string[]> {
  const wasKept =
    (await lastSeenVms(host)).get(uuid)?.startsByItself ??
    (isOfVmware && (await readVmwareSettings(host)).keptAutostart?.includes(uuid));
  return wasKept === true
    ? [
        'Minime takes over its autostart. If the cluster needs it in order to start, run "vmcl autostart keep" on its new host.',
      ]
    : [];
}

/** Pure. */
export function discardedPointNotes(
  entry: CopyEntry | undefined,
  point: { name: string; at: number },
): string[] {
  const current = entry?.current;
  if (current === undefined || current.lostS !== undefined || isPointOf(current, point)) return [];
  const isAfterFork =
    current.point === undefined ? point.at >= (entry?.former.at(-1)?.until ?? 0) : point.name > current.point;
  return isAfterFork
    ? [`This restore point may have data that was given up. ${generationText(current)}`]
    : [];
}
