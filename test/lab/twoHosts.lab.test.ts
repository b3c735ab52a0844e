import { afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { LabConsole } from '../support/labConsole.ts';
import { buildProduct } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { Lab } from './lab.ts';
import { Bmcs } from './machine/bmc.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

let site;

async function open(options) {
  const lab = await Lab.fresh({ name: 'pair', ...options });
  site = new ReplicaSite(await LabConsole.open(lab), ['n1', 'n2']);
  await site.console.addHosts();
  return lab;
}

async function deploy(settings) {
  await site.console.deploy({ ...site.console.spec(site.hosts), ...settings });
  await site.untilHealthy();
}

beforeAll(buildProduct);
afterEach(() => site?.close());

test('with boards, on Debian 12, a replicated VM moves and fails over with its TPM', async () => {
  const lab = await open({ hosts: 2, sharedStorage: false, release: '12' });
  const bmcs = await Bmcs.start(lab);
  onTestFinished(() => bmcs.stop());
  const agent = 'fence_ipmilan';
  await site.console.call('deploy.installFenceAgent', { hostIds: [...site.console.hostIds.values()], agent });
  for (const host of site.hosts)
    await site.sh(host, 'apt-get install -y swtpm-tools; systemctl restart libvirtd');
  const perHost = Object.fromEntries(site.hosts.map((host) => [host, bmcs.parameters(host)]));
  await deploy({
    sharedFolders: [],
    quorumDisks: { kind: 'copies' },
    fencing: { method: 'agent', agent, shared: {}, perHost },
  });
  await lab.addVm('n1', { name: 'web', disk: 'local', nvram: true });
  await site.sh(
    'n1',
    `virsh dumpxml web | sed "s|</devices>|<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>&|" >/tmp/web.xml
    virsh define /tmp/web.xml; virsh start web; vmcl replica add web`,
  );
  const tpmState = async (host) =>
    Buffer.from(
      await site.sh(host, 'base64 /var/lib/libvirt/swtpm/*/tpm2/tpm2-00.permall'),
      'base64',
    ).toString('hex');
  // Of the RSA key in its certificate, in DER. Much else changes with each start.
  const modulus = /0282010100(.{512})/.exec(await tpmState('n1'))[1];
  await site.untilReplicated('n1', 'web');
  await site.move('web', 'n1', 'n2');
  await site.sh('n1', 'rm -rf /var/lib/libvirt/swtpm/*');

  const since = Date.now();
  bmcs.isSlowToBoot = true;
  await lab.kill('n2');
  expect((await site.failover('n2', 'web', since)).host).toBe('n1');
  expect(bmcs.orders).toContain('n2 set power 1');
  expect(await tpmState('n1')).toContain(modulus);
  bmcs.isSlowToBoot = false;
  await site.untilHealthy();
  expect(await site.untilReplicated('n1', 'web')).toBe('n2');

  // A host that is back within seconds may overtake the start of the replica, and then keeps its VM.
  const earlier = bmcs.orders.length;
  await lab.kill('n1');
  await waitUntil('n1 is fenced', async () => bmcs.orders.slice(earlier).includes('n1 set power 1'));
  await site.untilHealthy();
  const running = () => Promise.all(site.hosts.map((host) => lab.guests.list(host, 'running')));
  await waitUntil('web runs', async () => (await running()).flat().length > 0);
  const host = site.hosts[(await running()).findIndex(({ length }) => length > 0)];
  expect(await tpmState(host)).toContain(modulus);
  await site.untilReplicated(host, 'web');
  expect((await running()).flat()).toHaveLength(1);
});

test('with a witness and shared storage, shared and replicated VMs leave a host that is cut off', async () => {
  const lab = await open({ hosts: 3 });
  await deploy({ witness: { hostId: site.console.hostIds.get('n3'), address: lab.host('n3').address } });
  await lab.addVm('n1', { name: 'shared' });
  await lab.addVm('n1', { name: 'web', disk: 'local' });
  await site.sh('n1', 'virsh start shared; virsh start web; vmcl replica add web');
  await site.untilReplicated('n1', 'web');
  await site.sh('n1', 'vmcl sync');
  const boot = await site.sh('n1', 'cat /proc/sys/kernel/random/boot_id');

  const since = Date.now();
  await lab.partition(['n1']);
  await waitUntil('n2 runs a VM', async () => (await lab.guests.list('n2', 'running')).length > 0);
  expect(await site.sh('n1', 'cat /proc/sys/kernel/random/boot_id').catch(() => 'off')).not.toBe(boot);
  expect((await site.failover('n1', 'shared', since)).lostS).toBeNaN();
  expect((await site.failover('n1', 'web', since)).lostS).toBeGreaterThan(0);
  await lab.heal();
  await site.untilHealthy();
  expect(await site.untilReplicated('n2', 'web')).toBe('n1');
  expect(await lab.guests.list('n1', 'running')).toEqual([]);
});
