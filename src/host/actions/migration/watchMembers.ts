import type { Host } from '../../host.ts';
import type { Watch } from '../../ports/watch.ts';

/** Calls `onLost` for each host that is offline, whenever the state of the cluster changes. */
export function watchMembers(host: Host, onLost: (name: string) => void): Watch {
  let looking = false;
  let again = false;
  const look = async (): Promise<void> => {
    if (looking) {
      again = true;
      return;
    }
    looking = true;
    do {
      again = false;
      try {
        const { members } = await host.engine.state();
        for (const { name, online } of members) if (!online) onLost(name);
      } catch (error) {
        host.log.warn({ error }, 'cannot read the members of the cluster');
      }
    } while (again);
    looking = false;
  };
  return host.engine.watch((what) => {
    if (what === 'state') void look();
  });
}
