import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

describe('two hosts that share nothing', { concurrent: false }, () => {
  let site, lab;

  const untilSaid = (host, pattern) =>
    waitUntil(
      `${host} says ${pattern}`,
      async () => pattern.test((await lab.run(host, ['vmcl', 'check'])).stdout),
      { pause: () => sleep(3000), timerS: 60 },
    );
  const replicate = async (host) => {
    await site.sh(host, 'vmcl replica add web');
    await site.untilReplicated(host, 'web');
  };
  const guestPid = (host) => site.sh(host, 'cat /run/libvirt/qemu/web.pid');

  beforeAll(async () => {
    buildProduct();
    site = await ReplicaSite.open('nothing', 'witness');
    lab = site.lab;
    await lab.addVm('n2', { name: 'web', disk: 'local' });
    await lab.startVm('n2', 'web');
    await replicate('n2');
  });
  afterAll(() => site?.close());

  test('pass their self-test', async () => {
    const { exitCode, stdout } = await lab.run('n1', ['vmcl', 'self-test'], { timeoutMs: 300_000 });
    expect(exitCode === 0 || stdout).toBe(true);
  });

  test('let one that boots alone go on after a warning, on the word of an admin', async () => {
    await Promise.all(site.hosts.map((host) => lab.kill(host)));
    await lab.boot('n2');
    await site.console.until(
      'n2 waits for n1',
      async () =>
        (await site.console.view('n2')).sections.cluster?.waitsFor === 'n1' &&
        (await site.sent('n2', 'web'))?.uncheckedS > 0,
    );
    expect(await site.sh('n2', 'echo n1 | vmcl confirm-off n1')).toMatch(/run on there: web \(\d+ /);
    await waitUntil('web runs', async () => (await lab.guests.list('n2', 'running')).includes('web'));
    await lab.boot('n1');
    await site.untilHealthy();
    await site.untilReplicated('n2', 'web');
  });

  test('survive the loss of their witness, and name it', async () => {
    const pid = await guestPid('n2');
    await lab.kill('n3');
    await untilSaid('n1', /no vote from the witness/);
    await site.console.until(
      'the console knows',
      async () => !(await site.console.view('n1')).sections.cluster.witness.votes,
    );
    await lab.boot('n3');
    for (const host of site.hosts)
      await site.console.until(
        'it votes again',
        async () => (await site.console.view(host)).sections.cluster.witness.votes,
      );
    expect(await guestPid('n2')).toBe(pid);
  });

  test('start a VM of a host that is cut off only after that has reset itself', async () => {
    const since = Date.now();
    await lab.partition(['n2']);
    await waitUntil('n1 has the VM', async () => (await lab.guests.list('n1', 'all')).includes('web'));
    await expect(guestPid('n2')).rejects.toThrow(/./);
    await site.failover('n2', 'web', since);
    await lab.heal();
    await site.untilHealthy();
    await site.untilReplicated('n1', 'web');
  });

  test('do not trust the fencing of a host whose SBD was stopped', async () => {
    await site.sh('n1', 'systemctl stop corosync');
    await lab.partition(['n1']);
    await lab.run('n2', ['stonith_admin', '--reboot', 'n1']);
    await sleep(45_000);
    expect([await lab.guests.list('n1', 'running'), await lab.guests.list('n2', 'running')]).toEqual([
      ['web'],
      [],
    ]);
    await lab.heal();
    await site.sh('n1', 'systemctl start pacemaker');
    await site.untilHealthy();
    await site.operate('deploy.verify', {});
  });

  test('after a power cut, wait for each other but not for their witness', async () => {
    const quorum = async () => (await lab.run('n1', ['corosync-quorumtool', '-s'])).stdout;
    await Promise.all(site.hosts.map((host) => lab.kill(host)));
    await lab.boot('n1');
    await untilSaid('n1', /waits for n2/);
    // Otherwise the agent would stop the client again.
    await site.sh('n1', 'systemctl stop minime-agent; systemctl start corosync-qdevice');
    await waitUntil('the witness votes for n1', async () => /Total votes: +2/.test(await quorum()));
    expect(await quorum()).toMatch(/Quorate: +No/);
    await site.sh('n1', 'systemctl start minime-agent');
    await site.sh('n3', 'systemctl stop corosync-qnetd');
    await lab.boot('n2');
    await waitUntil('web runs', async () => (await lab.guests.list('n1', 'running')).includes('web'));
    await site.sh('n3', 'systemctl start corosync-qnetd');
    await site.untilHealthy();
  });

  test('without a witness, fail over on the word of an admin', async () => {
    await site.operate('deploy.removeCluster', { confirm: 'lab' });
    await site.deploy('manual');
    await replicate('n1');
    const since = Date.now();
    await lab.kill('n1');
    await untilSaid('n2', /n1 could not be fenced/);
    expect(await lab.guests.list('n2', 'running')).toEqual([]);
    await site.console.call('failover.confirmFenced', {
      clusterId: site.clusterId,
      target: 'n1',
      confirm: 'n1',
    });
    expect((await site.failover('n1', 'web', since)).host).toBe('n2');
  });
});

describe('four hosts that share nothing', { concurrent: false }, () => {
  let site;
  const remove = () => site.operate('deploy.removeHost', { node: 'n4', confirm: 'n4' });

  beforeAll(async () => {
    buildProduct();
    site = await ReplicaSite.open('nothing4', 'four');
    await site.lab.addVm('n4', { name: 'web', disk: 'local' });
    await site.lab.startVm('n4', 'web');
    await site.sh('n4', 'vmcl sync');
  });
  afterAll(() => site?.close());

  test('forget the pledge and the quorum disk of a host that leaves', async () => {
    await remove();
    expect(await site.lab.guests.list('n4', 'running')).toEqual(['web']);
    for (const host of ['n1', 'n2', 'n3']) {
      expect(await site.sh(host, 'ls /var/lib/minime/disk-copies/*')).toBe('n1\nn2\nn3');
      expect(JSON.parse(await site.sh(host, 'cat /var/lib/minime/pledges/*/n4.json')).canBeFenced).toBe(
        false,
      );
    }
    await site.operate('deploy.addHost', { host: site.console.spec(site.hosts).hosts.at(-1) });
    await site.untilHealthy();
  });

  test('fail over a VM that started while the others could store nothing', async () => {
    const others = (script) =>
      Promise.all(
        ['n1', 'n2', 'n3'].map((host) =>
          site.sh(host, `d=$(echo /var/lib/minime/disk-copies/*/n4); ${script}`),
        ),
      );
    await site.lab.addVm('n4', { name: 'late', disk: 'local' });
    await site.sh('n4', 'vmcl replica add late; vmcl sync');
    await site.untilReplicated('n4', 'late');
    await others('mount --bind -o ro $d $d');
    await site.lab.startVm('n4', 'late');
    await site.lab.run('n4', ['vmcl', 'sync']);
    expect(await site.sh('n1', 'cibadmin --query')).toContain('unsent-run-records');
    await site.untilReplicated('n4', 'late');
    const since = Date.now();
    await site.lab.kill('n4');
    await others('umount $d');
    expect((await site.failover('n4', 'late', since)).lostS).toBeLessThan(300);
  });

  test('keep the definitions of a dead host that is removed', async () => {
    await remove();
    expect(await site.sh('n2', 'cat /var/lib/minime/kept-quorum-disks/n4/definitions/*')).toContain('web');
  });
});
