import { open as openFile } from 'node:fs/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import { settle } from '../../../../util/time.ts';
import type { Host } from '../../../host.ts';
import type { Virsh } from '../../../linux/libvirt/virsh.ts';
import type { Runner } from '../../../ports/runner.ts';
import { type Served, serve } from '../../images/qemuImage.ts';
import { mustProgress } from '../guards.ts';
import { mustBeOff } from '../mustBeOff.ts';
import type { DiskSnapshot } from '../source.ts';
import { disksOf } from './jobXml.ts';
import { nbdView } from './nbdView.ts';

const lookMs = 5000;
const endMs = 10_000;

interface Deps {
  host: Host;
  runner: Runner;
  virsh: Virsh;
}

/**
 * Reads the disks of a VM that is off. The images are not locked, so the VM can be started at any time, here
 * or on another host; if it was, `confirm` rejects. The point gets no checkpoint, so the next backup reads
 * everything: an earlier checkpoint would miss that the disk was reverted to a state before this point.
 */
export async function readStopped(
  { host, runner, virsh }: Deps,
  { uuid, name }: { uuid: string; name: string },
): Promise<DiskSnapshot> {
  const disks = disksOf(await virsh.run(['dumpxml', uuid, '--inactive']));
  for (const { target, path, device } of disks) if (path === '' && device === '') throw noFile(target);
  const files = disks.flatMap(({ path }) => (path === '' ? [] : [path]));
  const stamps = (): Promise<string[]> => Promise.all(files.map(stampOf));
  // A block device does not show whether another host has written to it, so we have to ask the other hosts.
  const isOffElsewhere = async (): Promise<void> => {
    if (files.length < disks.length) await mustBeOff(host, { uuid, name }, { mayRunHere: false });
  };
  await isOffElsewhere();
  const before = await stamps();
  const state = await virsh.run(['domstate', uuid, '--reason']);
  const open: Served[] = [];
  return {
    disks: disks.map(({ target }) => target),
    incremental: new Set(),
    doubt: 'the VM is off',
    checkpoint: null,
    tracked: new Map(),
    consistent: state.includes('(shutdown)'),
    open: async (target) => {
      const disk = disks.find((each) => each.target === target);
      const graph = {
        driver: disk?.format,
        file:
          disk?.path === ''
            ? { driver: 'host_device', filename: disk.device }
            : { driver: 'file', filename: disk?.path },
        'force-share': true,
      };
      const what = `the disk ${target}`;
      const served = await serve(runner, graph, ['--read-only'], { what, context: 'base:allocation' });
      open.push(served);
      return nbdView(served.client, 'all');
    },
    // A backup cannot harm a VM that is off, but one that hangs would delay those of all others.
    watch: async (lastProgress, signal) => {
      for (;;) {
        await host.clock.sleep(lookMs, signal);
        mustProgress(host.clock, lastProgress());
      }
    },
    explain: (error) => Promise.reject(error as Error),
    confirm: async () => {
      const stateNow = (await virsh.run(['domstate', uuid])).trim();
      const now = await stamps();
      await isOffElsewhere();
      if (['shut off', 'crashed'].includes(stateNow) && before.every((stamp, index) => stamp === now[index]))
        return;
      throw new MinimeError({
        kind: 'conflict',
        message: 'The VM was started during its backup, so there is no new restore point.',
        remedy: 'Run the backup again.',
      });
    },
    end: async () => {
      // If the VM's storage hangs, so does the end of the program that reads it.
      await settle(Promise.all(open.map((served) => served.close())), endMs);
    },
  };
}

/** Opens the file first: only then does NFS ask its server for changes by other hosts. */
async function stampOf(path: string): Promise<string> {
  const file = await openFile(path, 'r');
  try {
    const { ino, size, mtimeNs, ctimeNs } = await file.stat({ bigint: true });
    return [ino, size, mtimeNs, ctimeNs].join(' ');
  } finally {
    await file.close();
  }
}

const noFile = (target: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `The VM is off, and its disk ${target} is neither a file nor a device: so far that is backed up only while the VM runs.`,
    remedy: 'Start it, paused if need be: virsh start --paused VM.',
  });
