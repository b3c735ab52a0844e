import { toErrorInfo } from '../../../contract/errors.ts';
import { type MovedVm, movedOrNone, withMoved } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { isRedundantHere } from '../../copies/gate.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { forgetHome } from '../../protection/sync/guestHome.ts';
import { changeOwnMoved } from '../../protection/sync/lateMoves.ts';
import { sync } from '../../protection/sync/sync.ts';

/** A VM that was moved from here. */
export interface MovedFrom {
  uuid: string;
  name: string;
  to: string;
  /** Set if an admin chose that host. */
  chosen?: true | undefined;
  /** The host that the VM belongs to, if that is not this one. */
  home?: string | undefined;
}

const securedTries = 6;
const securedEveryMs = 5000;
const securedTimeoutMs = 70_000;
const tellTimeoutMs = 30_000;

/**
 * Call this before a migration. Until `vm.to` has secured the VM, it belongs to this host, also for a host
 * that has to restart this host's VMs in the meantime. Never rejects: a VM may leave even if the quorum disk
 * cannot be written.
 */
export async function noteLeaving(host: Host, vm: MovedFrom): Promise<void> {
  try {
    await noteMovedFrom(host, vm, 'leaving');
  } catch (error) {
    host.log.warn({ error, vm: vm.name }, 'cannot record that a VM leaves');
  }
}

/** The migration did not happen: the VM still runs here. */
export const noteStayed = (host: Host, uuid: string): Promise<void> =>
  changeOwnMoved(host, (moved) => moved.filter((vm) => vm.uuid !== uuid || vm.state !== 'leaving'));

/**
 * Call this after a VM has arrived elsewhere. Nothing is removed here until the other host has secured the VM
 * and lists it as one that should run. Each step can be repeated. Resolves with the reason if the handover is
 * not finished.
 */
export async function handOver(
  host: Host,
  vm: MovedFrom,
  /** `wanted`: true if the VM was running when it left. */
  { wanted }: { wanted: boolean },
): Promise<string | undefined> {
  const home = vm.home ?? (await nodeNameOf(host));
  const reason = await waitForSecured(host, vm, { wanted, home });
  if (reason !== undefined) return reason;
  const doubt = await reportNewHost(host, { ...vm, home });
  if (await isRedundantHere(host, vm, vm.to)) await host.hypervisor.undefine(vm.uuid);
  // Only its home keeps the VM on its list. If that could not be brought up to date, we tell it again later.
  if (vm.home === undefined) await noteMovedFrom(host, vm, 'cleared');
  else if (doubt !== undefined) await noteMovedFrom(host, vm, 'leaving');
  else await forgetMovedFrom(host, vm.uuid);
  await forgetHome(host, vm.uuid);
  await sync(host);
  return vm.home === undefined ? undefined : doubt;
}

/** VMs that left or were about to leave, and that may still have a copy here. */
export async function unfinished(host: Host): Promise<MovedVm[]> {
  const disk = await diskOf(host, await nodeNameOf(host));
  if (disk === undefined) return [];
  return (await movedOrNone(disk)).filter(({ state }) => state !== 'cleared');
}

async function waitForSecured(
  host: Host,
  { uuid, to }: MovedFrom,
  { wanted, home }: { wanted: boolean; home: string },
): Promise<string | undefined> {
  let reason = '';
  for (let left = securedTries; left > 0; left--) {
    try {
      const answer = await host.peers.call(
        to,
        'vm.secured',
        { uuid, wanted, home },
        { timeoutMs: securedTimeoutMs },
      );
      if (answer.secured) return undefined;
      reason = answer.reason ?? 'It gave no reason.';
    } catch (error) {
      reason = toErrorInfo(error).message;
    }
    if (left > 1) await host.clock.sleep(securedEveryMs);
  }
  return `It runs on ${to}, but its definition is not on the quorum disk there and is kept here: ${reason}`;
}

/**
 * Tells all hosts, since any of them may have mounted the quorum disk of the VM's home. Resolves with the reason if
 * that host could not note it.
 */
async function reportNewHost(
  host: Host,
  { uuid, to, home, chosen }: MovedFrom & { home: string },
): Promise<string | undefined> {
  const doubt = (why: string): string => `It runs on ${to}, but ${home} could not note that yet: ${why}`;
  let members: string[];
  try {
    // Not known before: the VM's home may have come back during the migration.
    members = await onlineMembers(host.engine);
  } catch (error) {
    return doubt(toErrorInfo(error).message);
  }
  const report = { uuid, to, home, ...(chosen === undefined ? {} : { chosen }) };
  const answers = await Promise.all(
    members.map(async (one): Promise<{ known: boolean; why?: string }> => {
      try {
        return await host.peers.call(one, 'vm.moved', report, { timeoutMs: tellTimeoutMs });
      } catch (error) {
        host.log.warn({ error, on: one, uuid }, 'cannot record on a host that a VM was migrated');
        return { known: false, why: toErrorInfo(error).message };
      }
    }),
  );
  // A VM that is home needs no place on a list.
  if (to === home || answers.some(({ known }) => known)) return undefined;
  const why = answers.find((answer) => answer.why !== undefined)?.why;
  return why === undefined ? undefined : doubt(why);
}

const noteMovedFrom = (
  host: Host,
  { uuid, name, to, chosen, home }: MovedFrom,
  state: MovedVm['state'],
): Promise<void> =>
  changeOwnMoved(host, (moved) =>
    withMoved(moved, { uuid, name, to, at: Math.floor(host.clock.now()), state, chosen, home }),
  );

const forgetMovedFrom = (host: Host, uuid: string): Promise<void> =>
  changeOwnMoved(host, (moved) => moved.filter((vm) => vm.uuid !== uuid));
