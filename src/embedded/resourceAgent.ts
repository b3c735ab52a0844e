import { join } from 'node:path';
import type { HostConfig } from '../contract/host-api/manifest.ts';
import { heldHomesFolder, homeLock } from '../host/agent/heldHomes.ts';
import { retryOnceUsable } from '../host/cluster/quorum-disk/retryMount.ts';
import type { Host } from '../host/host.ts';
import { mkdir, open, rm } from '../host/util/files.ts';
import type { ClusterParts } from './clusterParts.ts';
import type { Resources } from './engine/groups.ts';
import type { Boot } from './world/boot.ts';

const lockWaitS = 100;

/**
 * The resource agents that deployment installs. The engine calls them all the time, so those of a boot share a program
 * as long as the host keeps its configuration.
 */
export function resourceAgents(cluster: ClusterParts): Resources {
  const programs = new WeakMap<Boot, { host: Host; config: HostConfig }>();
  const hostOf = (boot: Boot): Host => {
    const config = cluster.configOf(boot.host);
    const known = programs.get(boot);
    if (known?.config === config) return known.host;
    const { host } = cluster.program(boot);
    programs.set(boot, { host, config });
    return host;
  };
  return {
    mount: async (boot, home) => {
      const host = hostOf(boot);
      try {
        await host.quorumDisks.mount(home);
      } catch (error) {
        // As the agent of a real host does.
        void retryOnceUsable(host, home);
        throw error;
      }
    },
    // A stalled disk passes: the real monitor asks only the kernel, which tolerates storage that hangs.
    check: async (boot, home) =>
      cluster.disks.get(home)?.stall === undefined ? await hostOf(boot).quorumDisks.check(home) : undefined,
    unmount: (boot, home) => hostOf(boot).quorumDisks.unmount(home),
    startAgent: async (boot, home) => {
      await holdHome(hostOf(boot), home);
      cluster.agents.start(boot);
    },
    stopAgent: (boot, home) => releaseHome(hostOf(boot), home),
  };
}

/** The start action of `resources/host/ocf/vmcl`: the quorum disk of this home host is mounted here. */
async function holdHome(host: Host, home: string): Promise<void> {
  const folder = heldHomesFolder(host);
  await mkdir(folder, { recursive: true });
  await (await open(join(folder, home), 'w')).close();
}

/** The stop action: resolves when the agent has stopped working for this home host. */
async function releaseHome(host: Host, home: string): Promise<void> {
  await rm(join(heldHomesFolder(host), home), { force: true });
  await host.exclusively(homeLock(home), () => Promise.resolve(), lockWaitS);
}
