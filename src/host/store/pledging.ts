import { nextStamp } from '../../contract/cluster/failover.ts';
import { type Beat } from '../../contract/cluster/heartbeats.ts';
import { minuteMs } from '../../util/units.ts';
import { readPause } from '../cluster/run-files/pause.ts';
import { startingVms } from '../cluster/run-files/starting.ts';
import { onlineMembers } from '../cluster/survey/members.ts';
import { hadQuorumPath, needsPledges, storedPledge, storePledge } from '../cluster/survey/pledges.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { readIfExists } from '../util/filesIfThere.ts';
import { poll, type Whom } from './voters.ts';

/*
 * A pledge tells the other hosts whether SBD would reset this host if it lost quorum. This file sends pledges
 * and withdraws them; `cluster/survey/pledges.ts` stores them. A pledge has the form of a heartbeat:
 * `canBeFenced` is the promise, and `vms` is 1 if VMs may run here, or 0 if none does.
 */

const publishEveryMs = 2 * minuteMs;

/** A pledge before it is given its time. */
type Pledge = Omit<Beat, 'at'>;

/**
 * Sends a pledge to the hosts, and resolves with those that have stored it. `makePledge` is called under the
 * lock, so that an older state of this host never gets a later time than a newer one.
 */
function sendPledge(host: Host, whom: Whom, makePledge: () => Promise<Pledge>): Promise<string[]> {
  // The lock has the form `mount-HOME`, with a name that no host can have.
  return host.exclusively('mount-.pledging', async () => {
    const self = await nodeNameOf(host);
    const pledge = {
      ...(await makePledge()),
      at: nextStamp(host.clock.now(), (await storedPledge(host, self))?.at),
    };
    // Each host answers with the time of the latest pledge that it has from us.
    const { answers } = await poll(
      host,
      whom,
      async (other) => (await host.peers.call(other, 'host.pledge', pledge, { timeoutMs: 5000 })).at,
    );
    const latest = Math.max(...answers.values());
    // A host has a later pledge of ours: our clock was set back, and our own file is gone. We store that
    // time, so that our next pledge is later still.
    if (latest > pledge.at) await storePledge(host, self, { ...pledge, at: latest });
    return [...answers.keys()].filter((other) => answers.get(other) === pledge.at);
  });
}

/** Returns a pledge's `vms`: 1 if any VM runs or is being started on this host, and otherwise 0. */
const runningVms = async (host: Host): Promise<number> =>
  Number(
    (await startingVms(host)).some(({ endedAt }) => endedAt === undefined) ||
      (await host.hypervisor.processes()).length > 0,
  );

/**
 * Withdraws this host's pledge before Pacemaker stops. Resolves once a majority has stored that, so that any
 * later majority knows it, or once no VM runs here.
 */
export async function withdrawPledge(host: Host): Promise<void> {
  if (!needsPledges(await host.config())) return;
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  for (let whom: Whom = 'living'; (await runningVms(host)) > 0; whom = 'all') {
    // A failure counts as if no host had been told, so the loop tries again.
    const told = await sendPledge(host, whom, async () => ({ canBeFenced: false, vms: 1 })).catch(
      (): string[] => [],
    );
    if (2 * told.length > hosts.length) return;
    // A pause goes on without the hosts that are off, even if the others are no majority.
    const { without = [] } = (await readPause(host).catch(() => undefined)) ?? {};
    if (hosts.every((name) => told.includes(name) || without.includes(name))) return;
    host.log.warn(
      {},
      'Pacemaker keeps running until the other hosts can be told that it stops, or no VM runs here',
    );
    await host.clock.sleep(1000);
  }
}

/**
 * Keeps the other hosts up to date in a cluster without shared storage, above all a host that has just
 * joined. It sends this host's pledge. It also publishes the quorum disks that are mounted here when the
 * members change, and every few minutes for a member that could not store an earlier change.
 */
export class MembersWatch {
  readonly #host: Host;
  /** The last pledge and the members as JSON, once all have stored it. It is empty until they have. */
  #storedByAll = '';
  /** The members when the disks were last published. */
  #members = '';
  /** When the disks were last published, by `clock.elapsed`. */
  #publishedAt = Number.NEGATIVE_INFINITY;

  constructor(host: Host) {
    this.#host = host;
  }

  async look(): Promise<void> {
    const { engine, quorumDisks } = this.#host;
    const mustPledge = needsPledges(await this.#host.config());
    // Only quorum disks that a majority keeps have `publish`, which sends their files to the mirrors.
    if (!mustPledge && quorumDisks.publish === undefined) return;
    // If the engine does not answer, the list is empty. Its next answer is then a change of members, so
    // everything is sent again.
    const members = await onlineMembers(engine).catch((): string[] => []);
    if (mustPledge) await this.#pledge(members);
    const now = this.#host.clock.elapsed();
    if (members.join() === this.#members && now - this.#publishedAt < publishEveryMs) return;
    for (const { home } of await quorumDisks.mounted()) await quorumDisks.publish?.(home);
    this.#members = members.join();
    this.#publishedAt = now;
  }

  /** Sends this host's pledge, unless all members have stored the same one. */
  async #pledge(members: readonly string[]): Promise<void> {
    let pledge = await this.#currentPledge();
    if (JSON.stringify([pledge, members]) === this.#storedByAll) return;
    // The state may change while `sendPledge` waits for its lock, so the pledge is made again under the lock.
    const told = await sendPledge(this.#host, 'members', async () => {
      pledge = await this.#currentPledge();
      return pledge;
    });
    // This host is among those that are told, so at least one more must have stored the pledge.
    const haveAllStored = told.length > 1 && members.every((name) => told.includes(name));
    this.#storedByAll = haveAllStored ? JSON.stringify([pledge, members]) : '';
  }

  /**
   * Returns what this host can pledge now. SBD spares a host that has never had quorum, so the host pledges
   * only once it has had quorum in this run of SBD. A host that loses quorum after that is reset, so its
   * pledge stays.
   */
  async #currentPledge(): Promise<Pledge & { run?: string | undefined }> {
    const host = this.#host;
    // `run` identifies the present run of SBD and Pacemaker. It is undefined unless both are running.
    const run = await host.heartbeats.fencedRun?.();
    if (run === undefined || !(await hasHadQuorumIn(host, run)))
      return { canBeFenced: false, vms: await runningVms(host) };
    return { canBeFenced: true, vms: 1, run };
  }
}

/** True if this host has quorum now, or has had it earlier in this run of SBD. A file remembers the run. */
async function hasHadQuorumIn(host: Host, run: string): Promise<boolean> {
  const path = hadQuorumPath(host);
  if (run === (await readIfExists(path))) return true;
  // If the engine does not answer, this host pledges nothing, which is the safe side.
  const state = await host.engine.state({ fresh: true }).catch(() => undefined);
  if (state?.quorate !== true) return false;
  const own = state.members.find(({ name }) => name === state.localNode);
  if (own?.pacemaker?.state !== 'online') return false;
  await writeUntilReboot(path, run);
  return true;
}
