import { toErrorInfo } from '../../contract/errors.ts';
import { aborted, pause } from '../../util/time.ts';
import { readSiteStop } from '../cluster/run-files/siteStop.ts';
import type { StatusFile } from '../cluster/run-files/statusFile.ts';
import type { VmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { keeperHome, kvmMoves, vmwareSettings } from '../cluster/vmware-access/settings.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { VmwareKeeper } from './keeper.ts';
import { keeperDisk } from './keptFiles.ts';
import { Arrivals } from './moves/arrivals.ts';

const reconcileEveryMs = 2000;

/**
 * The work for VMware that belongs to the quorum disk of `home`, until `signal` is aborted. So Pacemaker elects, fences
 * and replaces the keeper. In a cluster without VMware hosts it only waits for the documents to change.
 */
export async function keepVmware(
  host: Host,
  home: string,
  { status, signal }: { status: StatusFile<VmwareStatus>; signal: AbortSignal },
): Promise<void> {
  let ring = (): void => undefined;
  const wake = (): void => ring();
  const arrivals = home === (await nodeNameOf(host)) ? new Arrivals(host, home, wake) : undefined;
  const watch = host.engine.watch((what) => what === 'state' && wake());
  void aborted(signal).then(wake);
  let keeper: VmwareKeeper | undefined;
  /** An ordered stop of the site needs the role for the last passes, and ends it itself (`VmwareStop`). */
  const stopKeeper = async (): Promise<void> => {
    const order = await readSiteStop(host).catch(() => undefined);
    await keeper?.stop({ leavesStatus: order?.isOrdered === true });
    keeper = undefined;
  };
  /** True if there is nothing to do until a document changes. */
  const reconcile = async (): Promise<boolean> => {
    // A keeper would start the VMs that the stop shuts down, or forget them.
    if ((await readSiteStop(host)) !== undefined) {
      await stopKeeper();
      return false;
    }
    const settings = await vmwareSettings.read(host.engine);
    if (settings.home === '') return true;
    const { moves } = await kvmMoves.read(host.engine);
    arrivals?.reconcile(moves);
    if (settings.hosts.length === 0 || (await keeperHome(host, settings)) !== home) {
      await keeper?.forgetAllBut(settings.hosts);
      await keeper?.stop();
      keeper = undefined;
      return moves.every(({ phase }) => !['switching', 'starting', 'stopping', 'returning'].includes(phase));
    }
    if (keeper === undefined) {
      const disk = await keeperDisk(host, home);
      keeper = disk && new VmwareKeeper(host, disk, status, wake);
    }
    await keeper?.reconcile(settings, moves);
    return false;
  };
  try {
    while (!signal.aborted) {
      const woken = new Promise<void>((resolve) => (ring = resolve));
      const isIdle = await reconcile().catch((error: unknown) => {
        // The watches go on while the engine does not answer.
        if (toErrorInfo(error).kind === 'unreachable') return false;
        throw error;
      });
      await (isIdle ? woken : pause(host.clock, reconcileEveryMs, { woken }));
    }
  } finally {
    watch.stop();
    await Promise.all([stopKeeper(), arrivals?.stop()]);
  }
}
