import { strict as assert } from 'node:assert';
import { objectsOf, propose, restoreOf, storedVms } from '../../src/ui/features/backups/recovery/proposal.ts';
import {
  recoveredJobs,
  recoveredNotifications,
  recoveredPolicy,
  withJobs,
} from '../../src/ui/features/backups/recovery/siteSettings.ts';
import { bareHost, replaceHost, repository, setUpAlone, shell, withoutJobs } from '../lab/recovery/hosts.ts';
import { addVms, backUpSite, mustBeBack, mustContinueChain, webhook } from '../lab/recovery/site.ts';
import { runBackupTask } from '../support/backupTasks.ts';
import { LabConsole } from '../support/labConsole.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

/** Takes what "Restore all" proposes, with the calls of that dialog. */
async function restoreAll(console_: LabConsole, clusterId: string): Promise<void> {
  const [node, folder] = ['n1', repository];
  let after: string | undefined;
  do after = (await console_.call('backups.trust', { clusterId, folder, after })).after ?? undefined;
  while (after !== undefined);
  const stored = storedVms(await console_.call('backups.stored', { clusterId, node, folder }), 'Backups');
  const proposal = propose({ stored, lost: stored, present: [], now: Date.now() });
  const { policy, notifications } = proposal;
  assert.ok(policy && notifications, 'The repository lacks the settings of the lost host.');
  await console_.call('notifications.set', {
    clusterId,
    settings: recoveredNotifications(notifications, { webhook }),
    revision: 0,
  });
  await console_.call('policy.set', { clusterId, policy: recoveredPolicy(policy, [node], 0) });
  await console_.call('backups.set', {
    clusterId,
    settings: withJobs(withoutJobs, recoveredJobs(proposal, withoutJobs)),
    revision: 1,
  });
  const objects = objectsOf(proposal.vms).filter(({ isProposed }) => isProposed);
  const choices = { folder: '/var/lib/libvirt/images', starts: true, autostart: true, objects };
  for (const vm of proposal.vms)
    detail(
      vm.doubt === undefined
        ? await runBackupTask(console_, node, restoreOf(vm, choices))
        : `Not proposed: ${vm.name} (${vm.doubt.kind}).`,
    );
}

await travel(async (app) => {
  const old = await step('Start a host with Debian 12', () => bareHost(labName, '12', detail));
  await step('Give it a network of its own, and six VMs', () => addVms(old, detail));
  const first = await LabConsole.open(old, app);
  const before = await step('Delete one VM, and back up the other five', () => backUpSite(first));
  await first.close();
  const lab = await step('Lose host and console; start a bare host with Debian 13', () =>
    replaceHost(old, detail),
  );
  const console_ = await LabConsole.open(lab, app);
  const clusterId = await step('Set it up with the repository', () => setUpAlone(console_, { make: false }));
  await step('Restore all, as proposed', () => restoreAll(console_, clusterId));
  await step('Check order, network, settings and database', () => mustBeBack(lab, before));
  await step('Back up again, in the same chain', async () => {
    const vm = { name: 'ledger', uuid: await shell(lab, 'virsh domuuid ledger') };
    detail(await runBackupTask(console_, 'n1', { kind: 'back-up', vm, repository: 'Backups' }));
    await mustContinueChain(lab);
  });
  await console_.close();
});
