import { realpath } from 'node:fs/promises';
import { linuxNetwork } from '../../adapters/linux/bulk/network.ts';
import { Transfer, type TransferDeps } from '../../adapters/linux/bulk/transfer.ts';
import { PhysicalDisks } from '../../adapters/linux/machine/physicalDisks.ts';
import type { Pace } from '../../adapters/linux/ssh/ssh.ts';
import type { Runner } from '../../ports/runner.ts';

type BulkHost = Pick<TransferDeps, 'config' | 'clock'> & { paths: { run: string } };

/** Resolves with undefined for storage that needs no limit, such as a disk of this host. Never rejects. */
export type PaceOfPath = (path: string) => Promise<Pace | undefined>;

/** Keeps a connection with this machine to the rule for bulk traffic. */
export const bulkPace = (host: BulkHost, runner: Runner, ...machines: string[]): Pace =>
  new Transfer(
    {
      config: () => host.config(),
      clock: host.clock,
      network: linuxNetwork(runner),
      runFolder: host.paths.run,
    },
    ...machines,
  ).pace;

/** Images are opened all the time, and each new transfer would hold a share of the budget for seconds. */
const ofServers = new WeakMap<BulkHost, Map<string, Pace>>();

/** The one transfer that this process has with these storage servers. */
export function serverPace(host: BulkHost, runner: Runner, servers: readonly string[]): Pace {
  const known = ofServers.get(host) ?? new Map<string, Pace>();
  const pace = known.get(servers.join()) ?? bulkPace(host, runner, ...servers);
  ofServers.set(host, known.set(servers.join(), pace));
  return pace;
}

/** Does the same for a file or device whose data the kernel carries to a server, as with NFS, SMB or iSCSI. */
export const storagePaces =
  (host: BulkHost, runner: Runner, root = ''): PaceOfPath =>
  async (path) => {
    const config = await host.config().catch(() => undefined);
    if (Object.keys(config?.dispatch?.hosts ?? {}).length < 2) return undefined;
    // The link of a ZFS volume is what names its pool.
    const real = path.startsWith('/dev/zvol/') ? path : await realpath(path).catch(() => path);
    const { servers } = await new PhysicalDisks(runner, root).below(real);
    return servers.length === 0 ? undefined : serverPace(host, runner, servers);
  };
