import { MinimeError } from '../../../contract/errors.ts';
import type { PassedDevice } from '../../../contract/vm/passedDevice.ts';
import type { Trial } from '../../../contract/vm/trial.ts';
import { remedyFor } from '../../adapters/linux/libvirt/devices/sameDisk.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { mountedAs } from '../../util/proc.ts';

const answerMs = 10_000;

/**
 * True if `peer` has the same file at this path as this host. We create an empty file beside ours, and ask whether it
 * is there too. Nothing else shows it on every file system: a copy can have the same name, size, time and number.
 * Undefined if that cannot be told.
 */
export async function isSameFile(host: Host, peer: string, path: string): Promise<boolean | undefined> {
  const ask = (): Promise<boolean | undefined> =>
    host.machine.withMark(path, async (mark) => {
      const { marked } = await host.peers.call(peer, 'disk.marked', { path, mark }, { timeoutMs: answerMs });
      return marked;
    });
  try {
    const isSame = await ask();
    // A wrong "no" would keep a VM down, so we ask twice.
    return isSame === false ? await ask() : isSame;
  } catch (error) {
    if (!(error instanceof MinimeError)) throw error;
    host.log.warn({ error, path, peer }, 'cannot check whether another host has the same file');
    return undefined;
  }
}

/** Rejects with `conflict` if one of these disks, which `peer` has identified, is another file on this host. */
export async function mustHaveFilesOf(
  host: Host,
  peer: string,
  disks: readonly PassedDevice[],
): Promise<void> {
  for (const { kind, at } of disks)
    if (kind === 'file' && (await isSameFile(host, peer, at)) === false) throw anotherFile(at);
}

/**
 * Rejects with `conflict` if the last trial of this VM found another file in place of a disk, and the same storage is
 * still mounted. The cause may have been repaired since, also on another host, so each host that has the right file is
 * asked again. The VM's home may be dead by now.
 */
export async function mustNotHaveOtherFile(host: Host, uuid: string, xml: string): Promise<void> {
  const trial = (await readTrials(host)).find((one) => one.uuid === uuid);
  for (const { otherFile } of trial?.obstacles ?? []) {
    // The disk may have been moved since.
    if (otherFile === undefined || !xml.includes(otherFile.name)) continue;
    const mount = await host.machine.mountAt(otherFile.path);
    // An idle automount will mount what it mounted for the trial.
    const isIdle = mount?.fsType === 'autofs';
    if (mount === undefined || (!isIdle && mountedAs(mount) !== otherFile.mount)) continue;
    const comparers = await hostsWithRightFiles(host, uuid, trial?.home);
    const seen = await Promise.all(comparers.map((name) => isSameFile(host, name, otherFile.path)));
    if (!seen.includes(true)) throw anotherFile(otherFile.path);
  }
}

/** The VM's home, and hosts whose own trial found all its disks. Only members that answer. */
async function hostsWithRightFiles(host: Host, uuid: string, home: string | undefined): Promise<string[]> {
  const self = await nodeNameOf(host);
  const others = (await onlineMembers(host.engine)).filter((name) => name !== self);
  const found = await Promise.all(
    others.map(async (name) => {
      if (name === home) return [name];
      const asked = host.peers.call(name, 'survey', {}, { timeoutMs: answerMs });
      const { trials = [] } = (await asked.catch(() => undefined)) ?? {};
      return trials.some((trial) => trial.uuid === uuid && trial.failure === undefined) ? [name] : [];
    }),
  );
  return found.flat();
}

/** True if a trial found another file in place of a disk, and the VM's home now has the same one. */
export async function isFileRepaired(host: Host, { home, obstacles }: Trial): Promise<boolean> {
  for (const { otherFile } of obstacles)
    if (otherFile !== undefined && (await isSameFile(host, home, otherFile.path)) === true) return true;
  return false;
}

const anotherFile = (path: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${path} is another file on this host.`,
    cause: 'Other storage is mounted here than on the host of the VM. The VM would run with the wrong data.',
    remedy: remedyFor('file'),
  });
