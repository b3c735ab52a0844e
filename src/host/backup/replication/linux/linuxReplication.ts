import { stat } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { receiverCommand } from '../../../../contract/vm/replicas.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { openBulk } from '../../../adapters/linux/bulk/openBulk.ts';
import { bulkRoutes } from '../../../adapters/linux/bulk/rule.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { type OpenTransport } from '../../../adapters/linux/ssh/ssh.ts';
import { type Host } from '../../../host.ts';
import { type Runner } from '../../../ports/runner.ts';
import { localDisksOf, nothingIsShared } from '../../../replicas/localDisks.ts';
import { BitmapNotes } from '../../sources/libvirt/bitmapNotes.ts';
import { imageFacts } from '../../sources/libvirt/imageBitmaps.ts';
import { mustBeIntact } from '../../sources/libvirt/imageDamage.ts';
import { removeBitmaps } from '../../sources/libvirt/memoryBitmaps.ts';
import { Monitor } from '../../sources/libvirt/monitor.ts';
import { connectWithin } from '../../targets/remote/openWithin.ts';
import { type ReplicaPeer, replicaCalls } from '../../targets/replica/replicaCalls.ts';
import { type Replication } from '../ports.ts';
import { keepTimeOf, mustTakeWrites } from './diskProbe.ts';
import {
  addImageOverlay,
  addOverlays,
  checkpointsOf,
  commitOverlays,
  mergeLive,
  wholeImageMs,
} from './overlays.ts';
import { writeMarksOf } from './writeMarks.ts';
import { mustWriteTo } from './writtenFiles.ts';

/** Implements `Replication` with libvirt, qemu-img and SSH. */
export function linuxReplication(host: Host, runner: Runner, open: OpenTransport): Replication {
  const virsh = new Virsh(runner);
  const tools = { host, runner, virsh };
  return {
    reach: (peer) => reach(host, peer, open),
    writeMarks: writeMarksOf(host, virsh),
    mustWriteTo: (uuid, disks) => mustWriteTo(virsh, uuid, disks),
    findVolume: (source) => findVolume(virsh, source),
    writtenAt: async (path) => (await stat(path)).mtimeMs,
    keepTimeOf,
    mustTakeWrites,
    mustBeIntact: (path) => mustBeIntact(runner, path),
    endTracking: async ({ uuid, state, spec }, checkpoint) => {
      // The checkpoint is a bitmap in each image. While the VM runs, only its QEMU can remove the bitmap.
      const notes = new BitmapNotes(host, uuid);
      const isInMemory = (await notes.read()).get(checkpoint)?.isInMemory === true;
      await notes.remove(checkpoint);
      if (isInMemory)
        return isOff(state) ? undefined : await removeBitmaps(new Monitor(virsh, uuid), checkpoint, null);
      if (!isOff(state)) return await (await checkpointsOf(virsh, uuid)).removeEverywhere(checkpoint);
      for (const { path } of localDisksOf(spec, nothingIsShared).disks)
        await runner.must(['qemu-img', 'bitmap', '--remove', '-f', 'qcow2', path, checkpoint]);
    },
    addOverlays: (uuid, disks, trackingId) => addOverlays(tools, uuid, disks, trackingId),
    addImageOverlay: (path) => addImageOverlay(runner, path),
    commitOverlays: (uuid, disks) => commitOverlays(tools, uuid, disks),
    mergeLive: (uuid, disk) => mergeLive(tools, uuid, disk),
    copyImage: async (from, to, signal) => {
      await runner.must(['qemu-img', 'convert', '-t', 'writeback', '-f', 'qcow2', '-O', 'qcow2', from, to], {
        timeoutMs: wholeImageMs,
        signal,
      });
    },
    flatten: async (path) => {
      const { snapshots, bitmaps, hasBase } = await imageFacts(runner, path);
      const qemuImg = (...args: string[]): Promise<string> =>
        runner.must(['qemu-img', ...args], { timeoutMs: wholeImageMs });
      for (const { name } of bitmaps) await qemuImg('bitmap', '--remove', '-f', 'qcow2', path, name);
      for (const { name } of snapshots) await qemuImg('snapshot', '-d', name, path);
      if (hasBase) await qemuImg('rebase', '-f', 'qcow2', '-b', '', path);
    },
  };
}

/** Connects to the receiver on `peer` over SSH. */
async function reach(host: Host, peer: string, open: OpenTransport): Promise<ReplicaPeer> {
  const lost = (details: string): MinimeError =>
    new MinimeError({
      kind: 'unreachable',
      message: `${peer} does not answer.`,
      details,
      remedy: 'Check that host, and the network to it.',
    });
  // `connectWithin` builds its errors with these functions.
  const failures = {
    lost,
    refusal: lost,
    otherProgram: () =>
      new MinimeError({
        kind: 'protocol-mismatch',
        message: `${peer} has another host program.`,
        remedy: 'Choose Update host program.',
      }),
  };
  // This first value is thrown only if there is no route to the peer.
  let lastFailure: unknown = lost('It is no host of this cluster.');
  for (const route of bulkRoutes(await host.config(), peer)) {
    try {
      return await connectWithin(
        openBulk(open, route, receiverCommand, { ServerAliveInterval: '4' }),
        replicaCalls,
        failures,
        async (connection) => connection,
      );
    } catch (error) {
      // The next route may work. If none does, the failure of the last one is thrown.
      lastFailure = error;
    }
  }
  throw lastFailure;
}
