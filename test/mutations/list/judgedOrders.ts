import type { Rule } from '../../site-disasters/judge/verdict.ts';
import type { Mutation } from '../mutation.ts';

/* Orders that are accepted and then dropped, or refused although they are safe. The judge of whole sites must notice. */

const server = 'src/host/api/consoles/consoleServer.ts';
const dropped = 'Promise.resolve({})';
const returned = 'local; 1s kill n3; 30s restore web n1 shared at-once newest; done boot n3';

const order = (
  name: string,
  promise: string,
  change: { from: string; file?: string; to?: string },
  rule: Rule,
  sequence: string,
): Mutation => ({ name, promise, file: server, to: dropped, ...change, caughtBy: { rule, sequence } });

export const judgedOrders: Mutation[] = [
  order(
    'esxi-confirm-off-refused',
    'An admin can confirm that a dead ESXi host is off.',
    { from: 'done(confirmOff(host, params))', to: "done(confirmOff(host, { ...params, target: 'e2' }))" },
    'safe-order-refused',
    'esxi local protected to-kvm; 1s kill e1; 120s confirm-off e1',
  ),
  order(
    'esxi-leave-off-ignored',
    'A VM of ESXi that an admin has left off stays off.',
    { from: 'done(decideDown(host, params))' },
    'forbidden-start',
    'esxi local protected; 1s kill e1; 100s leave-off web; 30s boot e1',
  ),
  order(
    'esxi-accepted-loss-ignored',
    'A replica of a VM on ESXi starts once an admin has accepted its loss.',
    {
      file: 'src/host/vmware/acceptLoss.ts',
      from: "await giveCommand(host, { kind: 'try-again', uuids: [uuid], acceptedS: acceptedS + slackS });",
      to: '',
    },
    'done-without-effect',
    'esxi local protected boards replica; 1s force-off web e1; 300s kill e1; 200s start-replica web n1',
  ),
  order(
    'hand-over-refused',
    'A host whose disk has died hands its VM over.',
    { file: 'src/host/failover/start/handOver.ts', from: 'runs && diskFault === undefined', to: 'runs' },
    'safe-order-refused',
    'replica local witness; 1s dead-data-disk n3; 70s start-replica web n1',
  ),
  order(
    'hand-over-of-healthy-vm',
    'No hand-over stops a VM whose disks work.',
    { file: 'src/host/failover/start/handOver.ts', from: 'runs && diskFault === undefined', to: 'false' },
    'writes-lost',
    'replica local witness; 70s start-replica web n1',
  ),
  order(
    'old-disks-refused',
    'An admin can start the old disks of a VM whose host is dead.',
    { file: 'src/host/failover/start/takeOldDisks.ts', from: 'lossS > acceptedS', to: 'true' },
    'safe-order-refused',
    'replica local witness; 1s disk-full n3; 0s kill n3; 30s boot n3; 70s kill n1; 1s mend disk-full n3; 70s start-old-disks web n3',
  ),
  order(
    'choose-copy-ignored',
    'The copy that an admin has chosen can start.',
    { from: 'done(decideCopy(host, decision))' },
    'safe-order-refused',
    `${returned}; 100s choose-copy web n3 after-force-off; done start web n3`,
  ),
  order(
    'discard-old-disks-ignored',
    'Old disks that an admin has given up are deleted.',
    { from: 'done(discardOldDisks(host, uuid, by))' },
    'safe-order-refused',
    'replica local; 1s kill n3; 30s boot n3; 100s discard-old-disks web n3',
  ),
  order(
    'revert-ignored',
    'A VM is reverted to the snapshot that an admin has chosen.',
    { from: 'done(changeSnapshot(host, request))' },
    'safe-order-refused',
    'replica local; 70s revert web n3',
  ),
  order(
    'maintenance-never-ends',
    'A host takes VMs again after its maintenance.',
    { from: 'done(mustNotBeOutForUpdate(host).then(() => endMaintenance(host, params)))' },
    'safe-order-refused',
    'plain; 1s maintenance n1; done mend maintenance n1; 70s migrate web n3 n1',
  ),
  order(
    'esxi-all-clear-after-leave-off',
    'The judge notices an all-clear for a VM that is no longer wanted.',
    { file: 'src/host/vmware/failover/commands.ts', from: "['An admin has left it off.']", to: '[]' },
    'false-all-clear',
    'esxi local protected; 1s kill e1; 100s leave-off web; 100s sync n1',
  ),
  order(
    'vms-not-brought-home',
    'The VMs of a host move home when an admin ends its maintenance and asks for that.',
    {
      file: 'src/host/actions/migration/calls.ts',
      from: 'if (!bringHome) return;',
      to: 'if (bringHome) return;',
    },
    'done-without-effect',
    'plain; 1s maintenance n3; 70s end-maintenance n3',
  ),
  order(
    'cancel-ignored',
    'A backup that an admin cancels ends.',
    { from: 'done(host.agent.cancelBackupTask(id))' },
    'done-without-effect',
    'plain; 1s back-up web n3; 1s cancel-tasks n3',
  ),
  order(
    'endless-restarts',
    'The judge notices that a VM is restarted after more crashes than the policy allows.',
    {
      file: 'src/host/failover/kvm/plan/holdBack.ts',
      from: 'if (at === undefined) return vmCrashesRepeatedly(vm, vm.ends.length);',
      to: 'if (at === undefined) return undefined;',
    },
    'forbidden-start',
    'plain; 1s vm-crashes web n3; 20s vm-crashes web n3; 30s vm-crashes web n3; 70s vm-crashes web n3',
  ),
];
