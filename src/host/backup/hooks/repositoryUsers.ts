import { z } from 'zod';
import { type Host, nodeNameOf } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';

const document = new SharedDocument(
  'backup-users',
  z.object({
    /** By host that has hooks: the names of the repositories that it uses now. */
    hosts: z.record(z.string(), z.array(z.string())),
    /** Names of the repositories that hooks have been seen to switch on or off. */
    switched: z.array(z.string()),
  }),
  { hosts: {}, switched: [] },
  'The list of the hosts that use backup repositories',
);

async function usedByOthers(host: Host, hosts: Record<string, string[]>): Promise<string[]> {
  const self = await nodeNameOf(host);
  // A host that has died cannot withdraw its entry.
  const { members } = await host.engine.state();
  return members.flatMap(({ name, online }) => (name !== self && online ? (hosts[name] ?? []) : []));
}

/** The value of `BACKUP_IN_USE` for a hook that an admin runs by hand, perhaps during a job. */
export async function useOf(host: Host, repository: string): Promise<'here' | 'elsewhere' | 'no'> {
  const { hosts } = await document.read(host.engine);
  if (hosts[await nodeNameOf(host)]?.includes(repository) === true) return 'here';
  return (await usedByOthers(host, hosts)).includes(repository) ? 'elsewhere' : 'no';
}

/** What hosts with hooks tell each other, so that none switches a repository off under another. */
export class RepositoryUsers {
  /** As of the last call that the cluster has answered. */
  switched: readonly string[] = [];
  /** True if the cluster lists this host as a user. */
  isAnnounced = false;
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Enters which repositories this host uses, and resolves with those that other members use. Both happen in
   * one step, so of hosts that finish together the last finds a repository free. Undefined if the cluster
   * does not answer.
   */
  async announce(repositories: readonly string[]): Promise<string[] | undefined> {
    const { engine, log } = this.#host;
    try {
      const self = await nodeNameOf(this.#host);
      const own = [...new Set(repositories)].sort();
      const { hosts, switched } = await document.change(engine, (before) => {
        const { [self]: announced = [], ...others } = before.hosts;
        if (announced.join('\n') === own.join('\n')) return before;
        return { ...before, hosts: own.length === 0 ? others : { ...others, [self]: own } };
      });
      this.switched = switched;
      this.isAnnounced = own.length > 0;
      return await usedByOthers(this.#host, hosts);
    } catch (error) {
      log.warn({ error }, 'cannot tell the cluster which backup repositories this host uses');
      return undefined;
    }
  }

  /** Never rejects: without the note, a repository that is off is reported as unusable. */
  async noteSwitched(name: string, isSwitched: boolean): Promise<void> {
    try {
      ({ switched: this.switched } = await document.change(this.#host.engine, (before) => {
        if (before.switched.includes(name) === isSwitched) return before;
        const others = before.switched.filter((each) => each !== name);
        return { ...before, switched: isSwitched ? [...others, name] : others };
      }));
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot tell the cluster that hooks switch a backup repository');
    }
  }
}
