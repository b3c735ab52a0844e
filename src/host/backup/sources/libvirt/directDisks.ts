import { toErrorInfo } from '../../../../contract/errors.ts';
import { settle } from '../../../../util/time.ts';
import { type Disk, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { secretValue } from '../../../adapters/linux/libvirt/trial/disks/secrets.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Runner } from '../../../ports/runner.ts';
import { HandedFiles } from '../../images/checkedFiles.ts';
import { type Served, serve } from '../../images/qemuImage.ts';
import type { DiskView } from '../source.ts';
import { diskGraph, type Lookups } from './diskGraph.ts';
import { hasOneUser } from './diskUsers.ts';
import { nbdView } from './nbdView.ts';
import { pacedView, type ReadDeps } from './pacedView.ts';

const endMs = 10_000;

interface Deps {
  runner: Runner;
  virsh: Virsh;
}

/** Reads disks from their storage, without the QEMU of their VM. */
export function directDisks(deps: ReadDeps): {
  open(disk: Disk, bitmap?: string): Promise<DiskView>;
  close(): Promise<unknown>;
} {
  const opened: Served[] = [];
  return {
    open: (disk, bitmap) =>
      pacedView(deps, disk, () =>
        nbdView(bitmap === undefined ? 'all' : 'changes', async (what) => {
          const served = await serveDisk(deps, disk, what === 'all' ? undefined : bitmap);
          opened.push(served);
          return served.client;
        }),
      ),
    // If the VM's storage hangs, so does the end of the program that reads it.
    close: () => settle(Promise.all(opened.map((served) => served.close())), endMs),
  };
}

/**
 * The shared disks of a running VM that another VM may have open, under locks that reach it. A backup job would
 * fail then. We must not just try: libvirt can crash at the next job after such a failure.
 */
export async function sharedUnderLocks(
  deps: Deps,
  disks: readonly Disk[],
  isSingleHost: boolean,
): Promise<Disk[]> {
  const locked: Disk[] = [];
  for (const disk of disks.filter(
    ({ isShareable, isReadOnly, type }) => isShareable && !isReadOnly && type !== 'network',
  )) {
    try {
      const path = pathOf(disk.source && (await findVolume(deps.virsh, disk.source)));
      if (path !== undefined && (await hasOneUser(path, isSingleHost))) continue;
      await (await serveDisk(deps, { ...disk, isShareable: false })).close();
    } catch (error) {
      if (toErrorInfo(error).kind === 'conflict') locked.push(disk);
    }
  }
  return locked;
}

async function serveDisk({ runner, virsh }: Deps, disk: Disk, bitmap?: string): Promise<Served> {
  const handed = new HandedFiles();
  const lookups: Lookups = {
    volume: (source) => findVolume(virsh, source),
    secret: async (secret) => await handed.addSecret(await secretValue(virsh, secret)),
  };
  try {
    const opening = {
      graph: await diskGraph(disk, lookups),
      handed,
      options: ['--read-only', ...(bitmap === undefined ? [] : [`--bitmap=${bitmap}`])],
    };
    return await serve(runner, opening, {
      what: `the disk ${disk.target}`,
      context: bitmap === undefined ? 'base:allocation' : `qemu:dirty-bitmap:${bitmap}`,
    });
  } finally {
    await handed.close();
  }
}
