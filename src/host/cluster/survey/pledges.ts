import { join } from 'node:path';
import { type Beat, beatSchema, type Heard } from '../../../contract/cluster/heartbeats.ts';
import { notStartedInPause } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { type HostConfig } from '../../../contract/host-api/manifest.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import { mkdir } from '../../util/files.ts';
import { readIfExists, readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';
import { isPaused } from '../run-files/pause.ts';

/*
 * A fencing by watchdog is only a wait, and "succeeds" for a host whose SBD does not run. Without a heartbeat on shared
 * storage, each host tells the others whether it would reset itself.
 */

export const needsPledges = (config: HostConfig | undefined): boolean =>
  config?.fencing.method === 'sbd-watchdog' && config.sharedFolders?.length === 0;

const folderOf = async (host: Host): Promise<string> =>
  join(host.paths.state, 'pledges', encodeURIComponent((await configOf(host)).clusterId));

export const storedPledge = async (host: Host, of: string): Promise<Beat | undefined> =>
  await readJsonIfExists(join(await folderOf(host), `${of}.json`), beatSchema);

/** One that comes late replaces no later one. Resolves with the time of the one that counts. */
export function storePledge(host: Host, of: string, pledge: Beat): Promise<number> {
  return host.exclusively(`mount-${of}.pledge`, async () => {
    const { at = 0 } = (await storedPledge(host, of)) ?? {};
    if (pledge.at <= at) return at;
    await mkdir(await folderOf(host), { recursive: true, mode: 0o700 });
    await writeStored(join(await folderOf(host), `${of}.json`), beatSchema, pledge);
    return pledge.at;
  });
}

/** As the last heartbeat of that host. Without a pledge, it may run VMs that nothing resets. */
export async function pledgeHeard(host: Host, of: string): Promise<Heard[]> {
  if (!needsPledges(await host.config())) return [];
  const last = (await storedPledge(host, of).catch(() => undefined)) ?? { at: 0, vms: 1, canBeFenced: false };
  return [{ host: of, via: 'storage', place: 'the cluster network', state: 'stopped', last }];
}

/** Holds the run of SBD in which this host has had quorum. */
export const hadQuorumPath = ({ paths }: Host): string => join(paths.run, 'disks', '.had-quorum');

/** Just before the start of a VM that may have a replica. The other hosts may hold a pledge that this one could not take back. */
export async function mustKeepPledge(host: Host, vm: string): Promise<void> {
  if (!needsPledges(await host.config())) return;
  const run = await host.heartbeats.fencedRun?.();
  if (
    run !== undefined &&
    (run === (await readIfExists(hadQuorumPath(host))) || (await host.engine.state()).quorate === true)
  )
    return;
  if (await isPaused(host)) throw new MinimeError({ ...notStartedInPause(vm), kind: 'busy' });
  throw new MinimeError({
    kind: 'busy',
    message: `${vm} was not started: another host could start its replica meanwhile.`,
    cause: `The cluster engine of ${await nodeNameOf(host)} is stopped or has no quorum, so no fencing would end the VM.`,
    remedy: 'Start the cluster engine, and bring the other hosts back.',
  });
}
