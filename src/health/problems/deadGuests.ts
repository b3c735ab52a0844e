import type { Finding } from '../../contract/finding.ts';
import type { GuestWatch } from '../../contract/vm/guestWatch.ts';
import type { VmProblem } from '../site/vmProblem.ts';
import type { VmRow } from '../site/vms.ts';

/** Undefined unless the guest is dead. The host of the VM notifies in the same words. */
export function deadGuestFinding(
  vm: string,
  host: string,
  guest: GuestWatch | undefined,
): Finding | undefined {
  if (guest?.dead === undefined) return undefined;
  const remedy = 'Look at its screen, then force it off and start it.';
  const doubt = guest.dead.mayWaitForStorage
    ? ` It may only wait for its storage, which ${host} cannot check.`
    : '';
  return {
    severity: 'error',
    host,
    subject: vm,
    ...(guest.dead.why === 'panic'
      ? {
          id: 'vm-crashed',
          title: `${vm} has crashed`,
          cause: `Its guest has reported a panic, and ${host} keeps it as it is.`,
        }
      : {
          id: 'guest-hung',
          title: `The guest of ${vm} hangs`,
          cause: `It runs on ${host}, but its guest agent no longer answers, and it neither uses its disks nor sends.${doubt}`,
        }),
    remedy:
      guest.notRestarted === undefined
        ? `${remedy} A rule under Priorities can do that for you.`
        : `Minime does not restart it, despite its rule. ${guest.notRestarted} ${remedy}`,
  };
}

export const deadGuests = (rows: readonly VmRow[]): VmProblem[] =>
  rows.flatMap(({ live, name, shown: { host, vm } }) => {
    const finding = live ? deadGuestFinding(name, host.name, vm.guest) : undefined;
    return finding === undefined ? [] : [{ host, finding, guest: vm.uuid }];
  });
