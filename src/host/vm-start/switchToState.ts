import { MinimeError } from '../../contract/errors.ts';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import { lossInWords, notAcceptedWords } from '../../contract/vm/replicas.ts';
import { kvmCopyId } from '../copies/entry.ts';
import { withOrder } from '../copies/order.ts';
import { saveOutdatedHere } from '../copies/saveDefinition.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { withCopyMark } from '../linux/libvirt/definitions/copyMark.ts';
import { openDefinition } from '../replicas/definition.ts';
import { wantHere } from '../sync/run-record/wantHere.ts';

/** A replica, or old disks. `mark` is that of the copy which they become. */
interface LocalState {
  cause: string;
  /** The signed definition that belongs to the disks. */
  definition: string | undefined;
  lossS: number;
  /** Rejects unless the present copy is off. It can no longer start when this is asked, so the answer stays true. */
  release(mark: string): Promise<unknown>;
  /** Gives the images the paths of the VM's disks. */
  place(mark: string): Promise<unknown>;
}

/** Makes a state on this host's disks the VM, defined and wanted here. The caller holds `replicaLock`. */
export async function switchToState(host: Host, entry: CopyEntry, state: LocalState): Promise<void> {
  const { uuid, name, current } = entry;
  const self = await nodeNameOf(host);
  const definition = await openDefinition(host, uuid, state.definition);
  const { content } = definition;
  await withOrder(host, { uuid, name, generation: current?.id }, state.cause, async ({ mark, switchTo }) => {
    const make = async (): Promise<void> => {
      if (current?.copy.host === self) {
        // The present copy has the same paths. As old disks, it remains a state to start from.
        await state.release(mark);
        await host.backupWork.do('set-aside', { vm: uuid });
        await state.place(mark);
      } else {
        // No VM is stopped for images that turn out to be unusable.
        await state.place(mark);
        await state.release(mark);
      }
      await saveOutdatedHere(host, entry);
      await host.hypervisor.define(uuid, { ...content, xml: withCopyMark(content.xml, mark) });
    };
    await switchTo({ to: { id: kvmCopyId(mark), host: self }, toStart: true, lostS: state.lossS, make });
    await wantHere(host, definition);
  });
}

export const notAccepted = (what: string, lossS: number, { current }: CopyEntry): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${what} would lose up to ${lossInWords(lossS)}, ${notAcceptedWords}.`,
    remedy: `Bring ${current?.copy.host} back, or accept that loss.`,
  });
