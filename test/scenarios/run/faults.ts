import * as fc from 'fast-check';

const repairDisk = (host: string): string => `repair-disk ${host}`;

/**
 * The random values do not depend on the cluster, so a failing case can shrink line by line. `end`: the action that
 * ends the fault, if it may be a short one.
 */
export interface Fault {
  begin: (host: string, vm: string) => string;
  end: ((host: string) => string) | undefined;
}

export const fault: fc.Arbitrary<Fault> = fc.oneof(
  ...(
    [
      [6, (host) => `kill ${host}`],
      // A power cut of the whole site.
      [1, () => 'kill', () => 'boot'],
      [2, (host) => `crash ${host}`],
      [4, (host) => `boot ${host}`],
      [2, (host) => `partition ${host}`],
      [1, () => 'heal'],
      [1, () => 'cut-link 0'],
      [2, (host) => `close-port ${host}`],
      [2, (host, vm) => `start-fails ${vm} ${host}`],
      [2, (host, vm) => `start-hangs ${vm} ${host}`],
      [3, (host) => `shutdown ${host}`],
      [2, (host) => `reboot ${host}`],
      [2, (host) => `soft-reboot ${host}`],
      [2, (host, vm) => `migrate ${vm} ${host}`],
      [2, (host) => `kill-agent ${host}`],
      [2, (host) => `mask-agent ${host}`, (host) => `unmask-agent ${host}`],
      [2, (host) => `maintenance ${host}`],
      [1, (host) => `end-maintenance ${host}`],
      [1, () => 'vm-storage-gone', () => 'starts-work'],
      [1, () => 'storage-gone', () => 'storage-returns'],
      [2, () => 'boot-without-storage', () => 'storage-returns'],
      [2, (host) => `lose-folder ${host}`, (host) => `folder-returns ${host}`],
      [1, (host) => `no-path ${host} ${host}`],
      [2, (host) => `stop-engine ${host}`],
      [2, (host) => `stop-engine-unseen ${host}`],
      [1, (host) => `start-engine ${host}`],
      [1, (host) => `no-pacemaker ${host}`],
      [1, (host) => `fence-test ${host}`],
      [1, (host) => `libvirt-dies ${host}`, (host) => `libvirt-returns ${host}`],
      [1, (host) => `fill-disk ${host}`, repairDisk],
      [1, (host) => `unreadable-disk ${host}`, repairDisk],
      [1, (host) => `read-only-disk ${host}`, repairDisk],
      [2, (host) => `lose-disk ${host}`, repairDisk],
      [1, (host) => `stall-disk ${host}`, (host) => `disk-answers ${host}`],
      [1, (host) => `fencing-fails ${host}`],
      [2, (_host, vm) => `vm-crashes ${vm}`],
      [1, (_host, vm) => `tamper ${vm}`],
      [1, (_host, vm) => `cut-short ${vm}`],
      [1, (_host, vm) => `snapshot-vm ${vm}`],
      [1, (_host, vm) => `take-snapshot ${vm}`],
    ] as [number, Fault['begin'], Fault['end']?][]
  ).map(([weight, begin, end]) => ({ weight, arbitrary: fc.constant({ begin, end }) })),
);
