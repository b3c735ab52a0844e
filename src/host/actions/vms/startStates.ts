import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { isVaultPlace } from '../../../contract/backups/vault.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { HostCallParams } from '../../../contract/host-api/hostProtocol.ts';
import type { ReplicasSection } from '../../../contract/vm/replicas.ts';
import type { StartState, StartStates } from '../../../contract/vm/startStates.ts';
import { withTimeout } from '../../../util/time.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import type { Host } from '../../host.ts';
import { poll, pollReplicas } from '../../store/voters.ts';

/** A repository that is slower is named as a gap, so that the other states can be chosen. */
const listingMs = 20_000;

/** Lists all that a VM could start from: replicas, old disks, restore points and copies in vaults. Changes nothing. */
export async function readStartStates(
  host: Host,
  { uuid, withBackups }: HostCallParams<'vm.states'>,
): Promise<StartStates> {
  const { repositories } = withBackups ? (await readBackupSettings(host)).settings : { repositories: [] };
  const [{ answers, silent }, ...backups] = await Promise.all([
    pollReplicas(host),
    ...repositories.map((repository) => statesIn(host, uuid, repository)),
  ]);
  const parts = [
    ...[...answers.values()].map((section) => statesOn(section, uuid, host.clock.now())),
    await statesOfOrphan(host, uuid, [...answers.values()]),
    ...backups,
  ];
  return {
    states: parts.flatMap(({ states }) => states).sort((one, other) => other.at - one.at),
    gaps: [...new Set([...parts.flatMap(({ gaps }) => gaps), ...silent.values()])],
  };
}

/** The keeper does not report the replica of a VM that no ESXi host has any more, so the hosts search for it. */
async function statesOfOrphan(
  host: Host,
  uuid: string,
  sections: readonly ReplicasSection[],
): Promise<StartStates> {
  const isWished = sections.some(({ settings }) => settings.vmware?.[uuid] !== undefined);
  if (!isWished || sections.some(({ onEsxi }) => onEsxi?.[uuid] !== undefined))
    return { states: [], gaps: [] };
  const { answers, silent } = await poll(host, 'members', (other) =>
    host.peers.call(other, 'replica.ofLostVm', { uuid }, { timeoutMs: listingMs }),
  );
  return { states: [...answers.values()].flatMap(({ state }) => state ?? []), gaps: [...silent.values()] };
}

const secondsSince = (at: number, now: number): number => Math.max(0, Math.ceil((now - at) / 1000));

function statesOn({ host, held, old, onEsxi }: ReplicasSection, uuid: string, now: number): StartStates {
  const found: StartStates = { states: [], gaps: [] };
  const here = { place: host, node: host };
  // The keeper speaks for the replica of a VM on ESXi, wherever that lies.
  const { host: place, lossS: esxiLossS, at: esxiAt } = onEsxi?.[uuid] ?? {};
  if (place !== undefined && esxiLossS !== undefined)
    found.states.push({
      kind: 'replica',
      place,
      node: host,
      at: esxiAt ?? now - 1000 * esxiLossS,
      lossS: esxiLossS,
    });
  for (const { lossS, earlierLossS, at, obstacle } of held.filter(
    (each) => each.uuid === uuid && !each.ofVmware,
  )) {
    const seconds = lossS ?? earlierLossS;
    const note =
      lossS === undefined
        ? 'It is from before the last restore, move, failover or return to a snapshot.'
        : undefined;
    if (seconds === undefined) found.gaps.push(`${host}: ${obstacle}.`);
    else
      found.states.push({ ...here, kind: 'replica', at: at ?? now - 1000 * seconds, lossS: seconds, note });
  }
  for (const { id, at, files } of old.filter((each) => each.uuid === uuid && each.until > 0))
    if (id === undefined || at === undefined)
      found.gaps.push(
        `${host} has old disks without a definition. Attach them to a VM by hand: ${files.join(', ')}.`,
      );
    else found.states.push({ ...here, kind: 'old-disks', id, at, lossS: secondsSince(at, now) });
  return found;
}

async function statesIn(
  { backupWork, clock }: Host,
  uuid: string,
  { name: place, folder }: BackupSettings['repositories'][number],
): Promise<StartStates> {
  const stop = new AbortController();
  try {
    const listing = backupWork.do('points', { folder, vm: uuid }, { signal: stop.signal });
    const { points, damaged } = await withTimeout(listing, listingMs, { clock });
    const good = points.filter(({ verified }) => (verified?.problems.length ?? 0) === 0);
    const bad = [...damaged, ...points.filter((point) => !good.includes(point))];
    return {
      states: good.map(
        ({ name: id, at, leftOut = [] }): StartState => ({
          kind: isVaultPlace(folder) ? 'vault' : 'restore-point',
          ...{ place, folder, id, at },
          lossS: secondsSince(at, clock.now()),
          note:
            leftOut.length === 0 ? undefined : `It lacks ${leftOut.map(({ target }) => target).join(', ')}.`,
        }),
      ),
      gaps: bad.length === 0 ? [] : [`${place} has damaged restore points of it: ${bad.length}.`],
    };
  } catch (error) {
    stop.abort();
    return { states: [], gaps: [`${place} could not be read. ${toErrorInfo(error).message}`] };
  }
}
