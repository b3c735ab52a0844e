import { MinimeError } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { lossInWords, notAcceptedWords } from '../../../contract/vm/replicas.ts';
import { withCopyMark } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { withOrder } from '../../copies/order.ts';
import { saveOutdatedHere } from '../../copies/saveDefinition.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { wantHere } from '../../protection/sync/run-record/wantHere.ts';
import { openDefinition } from '../../replicas/definition.ts';
import { kvmCopyId } from '../../store/register/entry.ts';

/* This file has the last step that `takeReplica` and `takeOldDisks` share: making their disks the VM. */

/**
 * A state of a VM on this host's own disks: a replica, or the old disks from before a failover. Both methods
 * get the `mark` of the copy that this state becomes.
 */
interface LocalState {
  /** The cause of the order in the record of copies, such as "failover". */
  cause: string;
  /** The signed definition that belongs to the disks. */
  definition: string | undefined;
  /** How many seconds of writes a start from this state loses at most. */
  lossS: number;
  /** The ID of the old disks, or undefined for the replica. */
  oldDisks?: string;
  /**
   * Makes sure that the present copy is off, or rejects. The record of copies already forbids that copy to
   * start, so it stays off.
   */
  release(mark: string): Promise<unknown>;
  /** Puts the disk images of this state at the paths that the VM's definition names. */
  place(mark: string): Promise<unknown>;
}

/**
 * Makes a state on this host's disks the VM, defines it and enters it in the run record. It does not start
 * the VM. The caller must hold `replicaLock`.
 */
export async function switchToState(host: Host, entry: CopyEntry, state: LocalState): Promise<void> {
  const { uuid, name, current } = entry;
  const self = await nodeNameOf(host);
  const definition = await openDefinition(host, uuid, state.definition);
  const { content } = definition;
  // If the present copy is here, it is stopped and set aside before the state is placed. So whatever speaks
  // against the state must be found first. Otherwise the placing comes first, and checks the same.
  const isHere = current?.copy.host === self;
  if (isHere) await host.backupWork.do('check-state', { vm: uuid, id: state.oldDisks });
  // The order gives the new copy its `mark`. `switchTo` calls `make`, and records that this copy is the VM.
  await withOrder(host, { uuid, name, generation: current?.id }, state.cause, async (order) => {
    const { mark, switchTo } = order;
    const make = async (): Promise<void> => {
      if (isHere) {
        // The present copy is here and has the same paths, so its disks must be set aside first. They are
        // kept as old disks, to which an admin can go back.
        await state.release(mark);
        await host.backupWork.do('set-aside', { vm: uuid });
        await state.place(mark);
      } else {
        // The images are placed first, so that no VM is stopped for images that turn out to be unusable.
        await state.place(mark);
        await state.release(mark);
      }
      // A host has one definition per UUID, so that of an outdated copy is saved before it is replaced.
      await saveOutdatedHere(host, entry);
      await host.hypervisor.define(uuid, { ...content, xml: withCopyMark(content.xml, mark) });
    };
    await switchTo({ to: { id: kvmCopyId(mark), host: self }, toStart: true, lostS: state.lossS, make });
    await wantHere(host, definition);
    // No run record is written in a shutdown or a pause, so the order must keep the wish that the VM starts.
    if ((await hasFlag(host, 'shutting-down')) || (await isPaused(host))) order.leaveToAgent();
  });
}

/** The error for a start that would lose more than was accepted. `what` is the subject: "Its replica". */
export const notAccepted = (what: string, lossS: number, { current }: CopyEntry): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${what} would lose up to ${lossInWords(lossS)}, ${notAcceptedWords}.`,
    remedy: `Bring ${current?.copy.host} back, or accept that loss.`,
  });
