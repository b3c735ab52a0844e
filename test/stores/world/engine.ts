import { noEngine } from '../../../src/host/adapters/linux/pacemaker/compose.ts';
import type { ClusterEngine } from '../../../src/host/ports/clusterEngine.ts';
import type { Boot } from './machine.ts';
import type { World } from './world.ts';

/** Returns what the stores use of the engine, as one boot sees it. */
export function engineOf(world: World, boot: Boot): Partial<ClusterEngine> {
  const holderOf = (home: string): string | null => {
    const holder = world.holders.get(home);
    const isSeen = holder?.mounts.has(home) === true && boot.members.includes(holder.machine.name);
    return isSeen ? holder.machine.name : null;
  };
  // What a host without quorum writes to the CIB is replaced when it joins, so it gets an empty one here.
  const documents = (): Map<string, string> => (world.hasQuorum(boot) ? world.documents : new Map());
  return {
    state: async () => ({
      ...noEngine,
      engine: 'running',
      localNode: boot.machine.name,
      quorate: world.hasQuorum(boot),
      members: world.names.map((name, nodeId) => ({ name, nodeId, online: boot.members.includes(name) })),
      quorumDisks: world.names.map((home) => {
        const mountedOn = holderOf(home);
        return { home, mountedOn, state: mountedOn === null ? 'stopped' : 'mounted' };
      }),
    }),
    // Only a machine that is really off counts as fenced.
    lossOf: async (name) => {
      if (boot.members.includes(name)) return { state: 'member' };
      const isOff = !world.boots.some(({ machine }) => machine.name === name);
      return { state: isOff && world.hasQuorum(boot) ? 'fenced' : 'unfenced' };
    },
    documents: async (prefix) => new Map([...documents()].filter(([name]) => name.startsWith(prefix))),
    createDocument: async (name, text) => {
      if (documents().has(name)) return false;
      documents().set(name, text);
      if (/^question-[^.]*$/.test(name))
        for (const other of world.boots) world.clock.after(300, () => world.onQuestion(other));
      return true;
    },
    removeDocument: async (name, text) => {
      if (text === undefined || documents().get(name) === text) documents().delete(name);
    },
    removeDocuments: async (prefix) => {
      for (const name of documents().keys()) if (name.startsWith(prefix)) documents().delete(name);
    },
  };
}
