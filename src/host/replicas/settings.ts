import { join } from 'node:path';
import { MinimeError } from '../../contract/errors.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import {
  leastLossS,
  lossInWords,
  noReplicas,
  type ReplicaChange,
  type ReplicaSettings,
  type ReplicaWish,
  replicaSettingsSchema,
} from '../../contract/vm/replicas.ts';
import { poll } from '../copies/poll.ts';
import { knownCopies } from '../copies/store.ts';
import { noteEvent } from '../history/note.ts';
import { clusterHosts, type Host } from '../host.ts';
import { onlineMembers } from '../survey/members.ts';
import { mkdir } from '../util/files.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { SharedDocument } from '../util/sharedDocument.ts';
import { writeStored } from '../util/storedFile.ts';
import { replicasFolder } from './records.ts';

const document = new SharedDocument(
  'replicas',
  replicaSettingsSchema,
  noReplicas,
  'The list of replicated VMs',
);

const pathOf = (host: Host): string => join(replicasFolder(host), 'settings.json');

/** From this host's own copy: passes go on without the cluster engine. */
export const replicaSettings = async (host: Host): Promise<ReplicaSettings> =>
  (await readJsonIfExists(pathOf(host), replicaSettingsSchema).catch(() => undefined)) ?? noReplicas;

export const isReplicated = async (host: Host, uuid: string): Promise<boolean> =>
  uuid in (await replicaSettings(host)).vms;

/** Before anything is deleted: asks the cluster itself. A host that is alone now may hold all that is left of a VM. */
export async function isGivenUp(host: Host, uuid: string): Promise<boolean> {
  const { quorate, alone } = await host.engine.state();
  const settings = await document.read(host.engine);
  return quorate === true && alone !== true && settings !== noReplicas && !(uuid in settings.vms);
}

/** Renews that copy. */
export async function fetchReplicaSettings(host: Host): Promise<void> {
  const settings = isAlone(await host.config()) ? noReplicas : await document.read(host.engine);
  // A host that has just booted has its own, perhaps old, documents.
  if (isSameJson(settings, await replicaSettings(host)) || (await host.engine.state()).quorate !== true)
    return;
  await mkdir(replicasFolder(host), { recursive: true, mode: 0o700 });
  await writeStored(pathOf(host), replicaSettingsSchema, settings);
}

export async function changeReplicaSettings(
  host: Host,
  { vms, limit }: ReplicaChange,
  by: string | undefined,
): Promise<void> {
  const wishes = Object.values(vms).filter((wish) => wish !== null);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  for (const wish of wishes) mustBePossible(wish, hosts);
  await mustHaveQuorum(host);
  if (wishes.length > 0) await mustAllKnowReplicas(host, hosts);
  const before = await document.read(host.engine);
  const [record, online] = await Promise.all([knownCopies(host), onlineMembers(host.engine)]);
  for (const uuid of Object.keys(vms).filter((each) => vms[each] === null)) {
    const holder = record.get(uuid)?.current?.copy.host ?? '';
    if (hosts.includes(holder) && !online.includes(holder))
      throw new MinimeError({
        kind: 'conflict',
        message: `${holder} is not online, so the replica may be all that is left of ${before.vms[uuid]?.name ?? uuid}.`,
        remedy:
          'First start the VM from its replica, bring that host back, or remove that host from the cluster.',
      });
  }
  await document.change(host.engine, (now) => ({
    limit: limit ?? now.limit,
    vms: Object.fromEntries(
      Object.entries({ ...now.vms, ...vms }).flatMap(([uuid, wish]) => (wish === null ? [] : [[uuid, wish]])),
    ),
  }));
  await fetchReplicaSettings(host);
  const lines = Object.entries(vms).map(([uuid, wish]) =>
    wish === null
      ? `${before.vms[uuid]?.name ?? uuid} is no longer replicated.`
      : `${wish.name} is replicated every ${lossInWords(wish.intervalS)}, and may lose ${lossInWords(wish.mostLossS)}.`,
  );
  if (limit !== undefined && limit !== before.limit)
    lines.push(`Replication is ${limit === 0 ? 'not limited' : `limited to ${limit} MiB/s`}.`);
  const [only] = lines;
  if (only !== undefined)
    await noteEvent(host, {
      kind: 'backups-changed',
      severity: 'info',
      by,
      ...(lines.length === 1 ? { text: only } : { text: 'The replicas were changed.', details: lines }),
    });
}

function mustBePossible({ intervalS, mostLossS, peer }: ReplicaWish, hosts: readonly string[]): void {
  const refused = (message: string, remedy: string): MinimeError =>
    new MinimeError({ kind: 'invalid-input', message, remedy });
  if (hosts.length < 2)
    throw refused('A replica needs a second host.', 'Deploy a cluster with this host and another.');
  if (peer !== undefined && !hosts.includes(peer))
    throw refused(`The cluster has no host ${peer}.`, `Choose one of ${hosts.join(', ')}.`);
  if (mostLossS < leastLossS(intervalS))
    throw refused(
      'With this loss limit, failovers would wait for an admin.',
      `Allow at least ${leastLossS(intervalS)} s: one interval, and the time until the host is fenced.`,
    );
}

/** An older one would start the VM from whatever file has the path of its disk. */
async function mustAllKnowReplicas(host: Host, hosts: readonly string[]): Promise<void> {
  const { answers, silent } = await poll(host, 'members', (other) =>
    host.peers.call(other, 'replica.list', {}, { timeoutMs: 10_000 }),
  );
  const older = hosts.filter((name) => !answers.has(name) && !silent.has(name));
  if (older.length > 0)
    throw new MinimeError({
      kind: 'unsupported',
      message: `An older host program runs on ${older.join(', ')}. It knows no replicas.`,
      remedy: 'Choose Update host program first.',
    });
}

export async function mustHaveQuorum({ engine }: Host): Promise<void> {
  if ((await engine.state()).quorate !== true)
    throw new MinimeError({
      kind: 'conflict',
      message: 'This host has no quorum, so it can neither change nor start replicas.',
      remedy: 'Ask a host that has quorum, or bring more hosts back.',
    });
}
