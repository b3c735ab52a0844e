import type { GuestProbes, GuestSigns } from '../../host/ports/guests.ts';
import type { Uplinks } from '../../host/ports/uplinks.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { type Boot, type Instance, isSuspended } from '../world/boot.ts';
import { embeddedPlatform } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';
import { panicScreen } from '../world/panicScreen.ts';

/** A guest that works sends a packet and writes a block every second. */
export function embeddedGuests(cluster: ClusterParts, boot: Boot): GuestProbes {
  const { clock } = cluster.options;
  const seconds = (until: number | undefined): number => Math.floor((until ?? clock.elapsed()) / 1000);
  const activityOf = (vm: Instance): GuestSigns['activity'] => {
    if (vm.state !== 'running' || isSuspended(vm)) return 'paused';
    if ([...cluster.hosts.values()].some((host) => host.boot?.arriving.has(vm.uuid))) return 'moving';
    return vm.backedUpAt !== undefined && clock.elapsed() - vm.backedUpAt <= 2000 ? 'backed-up' : 'runs';
  };
  const signsOf = (vm: Instance): GuestSigns => ({
    uuid: vm.uuid,
    run: `since ${vm.run?.from}`,
    hasArrived: vm.run?.arrived === true,
    agent: vm.guest.agentAfterMs === null ? 'none' : 'connected',
    activity: activityOf(vm),
    sent: seconds(vm.silent?.since),
  });
  return {
    signs: async () => [...boot.instances.values()].map(signsOf),
    storage: async (disks) =>
      [...boot.instances.values()].some(
        ({ silent, guest }) =>
          (silent?.why === 'storage' ||
            (guest.localTo !== undefined && cluster.host(boot.host).dataDisk?.stopsGuests === true)) &&
          disks.some(({ source }) => source?.kind === 'file' && source.path === guest.disk),
      )
        ? 'stalls'
        : 'answers',
    diskRequests: async (uuid) => {
      const silent = boot.instances.get(uuid)?.silent;
      return seconds(silent?.why === 'update' ? undefined : silent?.since);
    },
    screen: async () => panicScreen(),
    crash: async (signs) => {
      const vm = boot.instances.get(signs.uuid);
      if (vm === undefined || JSON.stringify(signsOf(vm)) !== JSON.stringify(signs)) return false;
      cluster.tell(boot.host, `kills the process of ${vm.guest.name}`);
      cluster.powerOf(boot).crash(vm.uuid);
      return true;
    },
  };
}

export const embeddedUplinks = (host: EmbeddedHost): Uplinks => ({
  deadCards: async (network) =>
    host.lacksCarrier === true && network === `bridge ${embeddedPlatform.bridge}` ? ['eno1'] : undefined,
});
