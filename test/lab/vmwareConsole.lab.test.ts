import { expect, onTestFinished, test } from 'vitest';
import { runBackupTask } from '../support/backupTasks.ts';
import { LabConsole } from '../support/labConsole.ts';
import { linux, VmwareLab } from './vmware/vmwareLab.ts';

test('the console adds an ESXi host with its password, backs a VM up, and removes the host', async () => {
  const site = await VmwareLab.start('vmware', {});
  onTestFinished(() => site.lab.down());
  const esxi = site.site.host('e1');
  await esxi.addVm({ name: 'web' });
  const console_ = await LabConsole.open(site.lab, undefined, [esxi.hostKeyFingerprint]);
  onTestFinished(() => console_.close());
  await console_.addHosts();
  await console_.until('the host reports', ({ hosts }) => hosts[0]?.sections.cluster?.id !== undefined);
  await console_.confirmMembers();
  const clusterId = (await console_.view(linux)).sections.cluster?.id ?? '';
  console_.core.onEvent(({ name, data }) => {
    if (name !== 'prompt.opened' || data.kind === 'host-key') return;
    const answer = { kind: 'secret', answers: [esxi.password], remember: false };
    void console_.core.call('prompts.answer', { promptId: data.id, answer });
  });
  const place = { address: esxi.address, user: 'root', port: 22 };
  const { hostId: foundId } = await console_.call('hosts.add', place);
  await console_.until('it is recognised', ({ foundEsxi }) => foundEsxi?.length === 1);
  const host = { name: 'e1', address: esxi.address, sshPort: 22, apiPort: 443 };
  await console_.call('vmware.add', { clusterId, foundId, host });
  await site.probes();
  const vm = { uuid: await site.sees('web'), name: 'web' };
  expect(await runBackupTask(console_, linux, { kind: 'back-up', vm, repository: 'Backups' })).toContain(
    'stored',
  );
  await site.tidy();
  await console_.call('vmware.remove', { clusterId, name: 'e1' });
  expect([Object.keys(esxi.settings().accounts), esxi.refused()]).toEqual([['root'], []]);
});
