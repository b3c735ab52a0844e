import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';

const everyMs = 60 * 60_000;
/** An admin may define a VM again, whose disks still need the restore point. */
const deletedMs = 24 * 60 * 60_000;
const surveyMs = 10_000;

interface UsedRepository {
  folder: string;
  /** UUIDs of the VMs that were started directly from its restore points. */
  users: readonly string[];
}

/**
 * Ends the protection of restore points from which VMs ran that were deleted before their disks were copied. No
 * retention would ever delete such a point, and the repository could not be removed.
 */
export class DeletedVms {
  readonly #host: Host;
  /** By `clock.elapsed`. */
  #lookedAt: number;
  /** Since when no host has had these VMs, by `clock.elapsed`. */
  #missing: ReadonlyMap<string, number> = new Map();

  constructor(host: Host) {
    this.#host = host;
    this.#lookedAt = host.clock.elapsed();
  }

  /** Call this often; most calls do nothing. Never rejects. */
  async look(repositories: readonly UsedRepository[]): Promise<void> {
    const { clock, log } = this.#host;
    const now = clock.elapsed();
    if (now - this.#lookedAt < everyMs) return;
    this.#lookedAt = now;
    try {
      await this.#end(repositories, now);
    } catch (error) {
      log.info({ error }, 'cannot check for deleted VMs that ran from restore points');
    }
  }

  async #end(repositories: readonly UsedRepository[], now: number): Promise<void> {
    const users = new Set(repositories.flatMap((repository) => repository.users));
    const searched = await clusterHosts(this.#host);
    // All hosts have to answer anyway, so the first one can do it for all.
    const isOurs = searched?.hosts[0] === (await nodeNameOf(this.#host));
    if (searched === undefined || !isOurs || users.size === 0) return;
    for (const uuid of await this.#vmsOf(searched.hosts)) users.delete(uuid);
    this.#missing = new Map([...users].map((uuid) => [uuid, this.#missing.get(uuid) ?? now]));
    const deleted = new Set([...users].filter((uuid) => now - (this.#missing.get(uuid) ?? now) >= deletedMs));
    for (const { folder, users: all } of repositories) {
      const vms = all.filter((uuid) => deleted.has(uuid));
      if (vms.length > 0) await this.#host.backupWork.do('end-uses', { folder, vms, searched });
    }
  }

  /** Rejects unless every host reports its VMs. */
  async #vmsOf(hosts: readonly string[]): Promise<string[]> {
    const all = await Promise.all(
      hosts.map(async (name) => {
        const { defined, running } = await this.#host.peers.call(name, 'survey', {}, { timeoutMs: surveyMs });
        if (defined === undefined) throw new Error(`libvirt does not answer on ${name}`);
        return [...defined, ...running.map(({ uuid }) => uuid)];
      }),
    );
    return all.flat();
  }
}
