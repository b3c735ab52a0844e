import { toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import type { Host } from '../../host.ts';
import { advance, tell } from './advance.ts';
import type { Step } from './copying.ts';
import { repositoryOf } from './preconditions.ts';

/* Only the target knows whether it reaches the repository, and has the folder, the room and a free name. */

/** A target that is not updated yet never answers. If the VM does not start there, it still goes back. */
const answerMs = 60_000;

/** On the keeper, before the shutdown. A target that objects ends the phase. */
export async function awaitRehearsal({ host, move, signal, show }: Step, point: string): Promise<void> {
  show(`Asking ${move.to} whether it can take it`);
  await advance(host, move, { rehearse: point });
  const end = host.clock.elapsed() + answerMs;
  const isOpen = ({ uuid, rehearse }: KvmMove): boolean => uuid === move.uuid && rehearse !== undefined;
  do await host.clock.sleep(250, signal);
  while (host.clock.elapsed() < end && (await kvmMoves.read(host.engine)).moves.some(isOpen));
}

/** On the target. */
export async function rehearseArrival(host: Host, move: KvmMove, signal: AbortSignal): Promise<void> {
  const to = { kind: 'in-place', folder: move.folder, start: 'at-once' } as const;
  try {
    const params = {
      folder: await repositoryOf({ host, move }),
      vm: move.uuid,
      point: move.rehearse ?? '',
      to,
    };
    await host.backupWork.do('preview-restore', { ...params, ofMove: true }, { signal });
  } catch (failure) {
    signal.throwIfAborted();
    const error = toErrorInfo(failure, { host: move.to });
    await advance(host, move, { phase: 'ready', rehearse: undefined, error }, ({ was }) => was === undefined);
    return tell(host, `${move.name} was not switched to KVM: ${move.to} cannot take it.`, error);
  }
  await advance(host, move, { rehearse: undefined });
}
