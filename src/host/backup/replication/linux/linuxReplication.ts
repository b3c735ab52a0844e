import { stat } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { receiverCommand } from '../../../../contract/vm/replicas.ts';
import { isOff } from '../../../../contract/vm/vm.ts';
import { findVolume } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { forDiskData, type OpenTransport, routesToPeer, sshToPeer } from '../../../adapters/linux/ssh/ssh.ts';
import { type Host } from '../../../host.ts';
import { type Runner } from '../../../ports/runner.ts';
import { localDisksOf } from '../../../replicas/localDisks.ts';
import { imageFacts } from '../../sources/libvirt/imageBitmaps.ts';
import { connectWithin } from '../../targets/remote/openWithin.ts';
import { type ReplicaPeer, replicaCalls } from '../../targets/replica/replicaCalls.ts';
import { type Replication } from '../ports.ts';
import { keepTimeOf, mustTakeWrites } from './diskProbe.ts';
import {
  addImageOverlay,
  addOverlays,
  checkpointsOf,
  commitOverlays,
  pivot,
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
    endTracking: async ({ uuid, state, spec }, checkpoint) => {
      // The checkpoint is a bitmap in each image. While the VM runs, only its QEMU can remove that.
      if (!isOff(state)) return await (await checkpointsOf(virsh, uuid)).removeEverywhere(checkpoint);
      for (const { path } of localDisksOf(spec, () => false).disks)
        await runner.must(['qemu-img', 'bitmap', '--remove', '-f', 'qcow2', path, checkpoint]);
    },
    addOverlays: (uuid, disks, kept) => addOverlays(tools, uuid, disks, kept),
    addImageOverlay: (path) => addImageOverlay(runner, path),
    commitOverlays: (uuid, disks) => commitOverlays(tools, uuid, disks),
    mergeLive: (uuid, disk) => pivot(tools, uuid, disk),
    copyImage: async (from, to, signal) => {
      await runner.must(['qemu-img', 'convert', '-t', 'writeback', '-f', 'qcow2', '-O', 'qcow2', from, to], {
        timeoutMs: wholeImageMs,
        signal,
      });
    },
    flatten: async (path) => {
      const { snapshots, bitmaps, hasBase } = await imageFacts(runner, path);
      const change = (...args: string[]): Promise<string> =>
        runner.must(['qemu-img', ...args], { timeoutMs: wholeImageMs });
      for (const { name } of bitmaps) await change('bitmap', '--remove', '-f', 'qcow2', path, name);
      for (const { name } of snapshots) await change('snapshot', '-d', name, path);
      if (hasBase) await change('rebase', '-f', 'qcow2', '-b', '', path);
    },
  };
}

/** Connects to the receiver on `peer`. Tries the last network first, because Corosync uses the first. */
async function reach(host: Host, peer: string, open: OpenTransport): Promise<ReplicaPeer> {
  const lost = (said: string): MinimeError =>
    new MinimeError({
      kind: 'unreachable',
      message: `${peer} does not answer.`,
      details: said,
      remedy: 'Check that host, and the network to it.',
    });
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
  let failure: unknown = lost('It is no host of this cluster.');
  for (const way of routesToPeer(await host.config(), peer).reverse()) {
    try {
      return await connectWithin(
        open([...sshToPeer(way, { ...forDiskData, ServerAliveInterval: '4' }), receiverCommand]),
        replicaCalls,
        failures,
        async (connection) => connection,
      );
    } catch (error) {
      // The next route may work. If none does, the failure of the last one is thrown.
      failure = error;
    }
  }
  throw failure;
}
