import { attribute, child } from '../../../../util/xml.ts';
import { type Disk, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Pace } from '../../../adapters/linux/ssh/ssh.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { pacedRead } from '../../images/pacedImage.ts';
import { serverPace, storagePaces } from '../../images/paces.ts';
import type { DiskView } from '../source.ts';

export interface ReadDeps {
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

/** Keeps the reading of a VM's disk on network storage to the rule for bulk traffic. */
export async function pacedView(
  deps: ReadDeps,
  disk: Disk,
  open: () => Promise<DiskView>,
): Promise<DiskView> {
  const [view, pace] = await Promise.all([open(), paceOf(deps, disk).catch(() => undefined)]);
  return pace === undefined ? view : { ...view, read: pacedRead(view.read, pace) };
}

async function paceOf({ host, runner, virsh }: ReadDeps, disk: Disk): Promise<Pace | undefined> {
  const server = attribute(child(disk.element, 'source', 'host'), 'name');
  if (server !== '') return serverPace(host, runner, [server]);
  const path = pathOf(disk.source && (await findVolume(virsh, disk.source)));
  return path === undefined ? undefined : await storagePaces(host, runner)(path);
}
