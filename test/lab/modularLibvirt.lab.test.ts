import { afterAll, beforeAll, expect, test } from 'vitest';
import { deploy, removeCluster } from '../../electron/console/deploy/index.ts';
import { withVmcl } from '../../electron/console/deploy/verify/vmclSession.ts';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { waitUntil } from '../support/progress.ts';
import { Report } from './deployment/admin.ts';
import { DeploymentSite, members } from './deployment/site.ts';

/** A VM that needs virtstoraged and virtnetworkd, on hosts with firewalld. Each test builds on the one before. */

const two = ['n1', 'n2'];
let site: DeploymentSite;
let uuid: string;
const shell = (host: string, script: string) => site.lab.exec(host, ['sh', '-ec', script]);
const runsOn = async (host: string) => (await site.lab.guests.list(host, 'running')).includes('web');
const stateOn = (host: string) => shell(host, 'virsh domstate web --reason');

function ask(name: string, work: Parameters<typeof withVmcl>[3]) {
  const { hosts, resources, signal } = site.admin.context(new Report());
  const remote = hosts.get(name);
  if (remote === undefined) throw new Error('all hosts are connected');
  return withVmcl({ name, hostId: name, remote }, resources.version, signal, work);
}

beforeAll(async () => {
  site = await DeploymentSite.open({ name: process.env.MINIME_LAB ?? 'modular', hosts: 2, like: 'rhel-9' });
  const { lab, admin, cluster } = site;
  await lab.addVm('n1', { name: 'web' });
  for (const host of two) {
    await shell(
      host,
      `virsh 'pool-define-as vms dir --target /srv/vms; pool-autostart vms; pool-start vms'
      echo '<network><name>lan</name><forward mode="bridge"/><bridge name="vmbr0"/></network>' >/tmp/lan.xml
      virsh 'net-define /tmp/lan.xml; net-autostart lan; net-start lan'`,
    );
  }
  const xml = (await shell('n1', 'virsh dumpxml web'))
    .replace("<disk type='file'", "<disk type='volume'")
    .replace(/<source file=[^>]*>/, "<source pool='vms' volume='web.qcow2'/>")
    .replace(
      '</devices>',
      "<interface type='network'><source network='lan'/><model type='virtio'/></interface>$&",
    );
  await lab.exec('n1', ['sh', '-ec', 'cat >/tmp/web.xml; virsh define /tmp/web.xml'], { stdin: xml });
  await lab.startVm('n1', 'web');
  uuid = (await shell('n1', 'virsh domuuid web')).trim();
  cluster.clusterId = (await deploy(admin.spec(two), admin.context(new Report()))).clusterId;
});
afterAll(() => site?.close());

test('it migrates through the firewall', async () => {
  expect(await shell('n2', 'firewall-cmd --state')).toBe('running\n');
  await ask('n1', (client) =>
    client.call('vm.migrate', { uuid, to: 'n2', by: 'anna' }, { timeoutMs: 120_000 }),
  );
  expect(await stateOn('n2')).toContain('running (migrated)');
});

test('a host passes its self-test', async () => {
  const { stdout, stderr } = await site.lab.run('n1', ['vmcl', 'self-test'], { timeoutMs: 300_000 });
  expect(stdout + stderr).toContain('Self-test passed.');
});

test('it leaves a host that shuts down while those daemons have ended', async () => {
  const policy = {
    ...initialPolicy,
    failover: { ...initialPolicy.failover, hostShutdown: 'migrate' as const },
  };
  await ask('n2', (client) => client.call('policy.set', { policy, editedBy: 'anna' }));
  await site.lab.run('n2', ['sh', '-c', 'systemctl stop virtstoraged virtnetworkd; systemctl poweroff']);
  await waitUntil('n2 is off', async () => !(await site.lab.isPowered('n2')));
  expect(await stateOn('n1')).toContain('running (migrated)');
});

test('it runs on when Minime is removed', async () => {
  const { lab, admin, cluster } = site;
  await lab.boot('n2');
  await site.reconnect('n2');
  await waitUntil(
    'n2 has its quorum disk',
    async () => (await lab.run('n2', ['test', '-e', '/run/minime/homes/n2'])).exitCode === 0,
  );
  await removeCluster({ ...cluster, members: members(two) }, admin.context(new Report()), {
    keepPackages: true,
  });
  expect(await Promise.all(two.map(runsOn))).toEqual([true, false]);
});
