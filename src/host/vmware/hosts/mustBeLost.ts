import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { vmsOnKvm } from './onKvm.ts';
import { withHost } from './reach.ts';
import { kvmMoves, readVmwareSettings } from './settings.ts';

/**
 * Before a VM of VMware is restored with its own UUID and MAC addresses: rejects with `conflict` if it still exists.
 * Resolves with a warning for each host that cannot tell, since the loss of its host is the usual reason for a restore.
 */
export async function mustBeLost(
  host: Host,
  { uuid, name }: { uuid: string; name: string },
  to: 'vmware' | 'kvm',
): Promise<string[]> {
  const exists = (where: string): MinimeError =>
    new MinimeError({
      kind: 'conflict',
      message: `${name} still exists on ${where}, so it is not restored in its place.`,
      remedy: `Restore it as a new VM, or remove it from ${where} first.${to === 'kvm' ? ' To keep its present data, move it to KVM.' : ''}`,
    });
  const silent: string[] = [];
  const ask = async (known: string): Promise<void> => {
    const state = await withHost(host, known, ({ vmware }) => vmware.state()).catch(() => undefined);
    if (state === undefined) silent.push(known);
    else if (state.vms.some((vm) => vm.valid && vm.uuid === uuid)) throw exists(known);
  };
  await Promise.all((await readVmwareSettings(host)).hosts.map((each) => ask(each.name)));
  if (to === 'vmware') {
    const kvm = await vmsOnKvm(host);
    const where = kvm.defined.get(uuid);
    if (where !== undefined) throw exists(where);
    silent.push(...kvm.silent);
  }
  return silent.map(
    (other) =>
      `${other} does not answer. If ${name} is still there, make sure that it stays off: it would run twice.`,
  );
}

/** The same before a restore to KVM, unless that is the last step of a move, or its rehearsal. */
export async function mustHaveLeftVmware(
  host: Host,
  vm: { uuid: string; name: string },
  isPreview: boolean,
): Promise<string[]> {
  if ((await readVmwareSettings(host)).hosts.length === 0) return [];
  const { phase } = (await kvmMoves.read(host.engine)).moves.find(({ uuid }) => uuid === vm.uuid) ?? {};
  return phase === 'starting' || (isPreview && phase === 'copying') ? [] : await mustBeLost(host, vm, 'kvm');
}
