import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import {
  changeCluster,
  newHost,
  reinstall,
  replaceHost,
  startChange,
  untilFenced,
} from '../support/clusterChanges.ts';
import { LabConsole } from '../support/labConsole.ts';
import { buildProduct } from '../support/openLab.ts';
import { hostLogs } from './hostLogs.ts';
import { Lab } from './lab.ts';
import { Bmcs } from './machine/bmc.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

/*
 * One site lives through all changes, while the replicated VM `web` runs on n1. Each group of tests begins and
 * ends with the hosts n1 and n2 and the witness n3. n4 is a spare machine.
 */
describe('a cluster that changes while it runs', { concurrent: false }, () => {
  let site, lab, admin, guestPid, boards;
  /** The boot of each machine, since the test has last switched it on. */
  const boots = new Map();

  const bootOf = (host) => site.sh(host, 'cat /proc/sys/kernel/random/boot_id');
  const change = (wanted, by = admin) => changeCluster(by, site.clusterId, wanted);
  const witnessAt = (machine, address = lab.host(machine).address) => ({
    hostId: admin.hostIds.get(machine),
    address,
  });
  const isWitness = async (machine) =>
    (await lab.run(machine, ['systemctl', 'is-active', 'corosync-qnetd'])).exitCode === 0;
  const problemsOf = async (host) => (await admin.view(host)).sections.cluster.problems.map(({ id }) => id);
  const renew = async (host) => {
    await reinstall(admin, host);
    boots.set(host, await bootOf(host));
  };
  const cutPower = async (host) => {
    boots.delete(host);
    await lab.kill(host);
    await untilFenced(admin, host, 'n1');
  };
  const addReplicated = async (host, name, { isOff = false } = {}) => {
    await lab.addVm(host, { name, disk: 'local', memoryMiB: 32 });
    if (!isOff) await lab.startVm(host, name);
    await site.sh(host, `vmcl replica add ${name} ${host === 'n1' ? '' : '--to n1'}`);
    await site.untilReplicated(host, name);
  };
  const startsFromReplica = async (name) => {
    await site.sh('n1', `vmcl replica start ${name} --yes`);
    expect(await lab.guests.list('n1', 'running')).toContain(name);
  };

  /** The cluster works with these hosts, `web` has never stopped, and no machine was reset. */
  async function expectProtected(hosts, { fencing, witness }) {
    site.hosts.splice(0, site.hosts.length, ...hosts);
    await site.untilHealthy();
    const { cluster } = (await admin.view('n1')).sections;
    expect([cluster.fencing.method, cluster.witness?.address]).toEqual([fencing, witness?.address]);
    for (const host of hosts)
      expect((await lab.run(host, ['pidof', 'sbd'])).exitCode === 0).toBe(fencing.startsWith('sbd'));
    await admin.until(
      'no change is reported',
      async () => !(await problemsOf('n1')).includes('change-unfinished'),
    );
    expect(hosts).toContain(await site.untilReplicated('n1', 'web'));
    expect(await site.sh('n1', 'cat /run/libvirt/qemu/web.pid')).toBe(guestPid);
    for (const [host, boot] of boots) expect([host, await bootOf(host)]).toEqual([host, boot]);
  }
  const expectAsAtFirst = () =>
    expectProtected(['n1', 'n2'], { fencing: 'sbd-watchdog', witness: witnessAt('n3') });

  beforeAll(async () => {
    buildProduct();
    lab = await Lab.fresh({ name: 'members', hosts: 4, sharedStorage: false });
    admin = await LabConsole.open(lab);
    site = new ReplicaSite(admin, ['n1', 'n2']);
    await admin.addHosts();
    await site.deploy('witness');
    await addReplicated('n1', 'web');
    guestPid = await site.sh('n1', 'cat /run/libvirt/qemu/web.pid');
    for (const { name } of lab.hosts) boots.set(name, await bootOf(name));
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await hostLogs(lab, task.result.startTime ?? 0));
  });
  afterAll(async () => {
    await boards?.stop();
    await site?.close();
  });

  describe('with a third host', () => {
    test('it grows from two hosts and a witness, and another console finishes that', async () => {
      const operationId = await startChange(admin, site.clusterId, { add: newHost(admin, 'n4') });
      await admin.until('the hosts are half configured', ({ operations }) => {
        const { steps, error, state: outcome } = operations.find(({ id }) => id === operationId);
        expect([outcome, error]).toEqual(['running', undefined]);
        return steps.some(
          ({ id, state }) => id === 'configure/n4/files/etc/corosync/corosync.conf' && state === 'done',
        );
      });
      await admin.call('operations.cancel', { operationId });
      expect((await admin.finished(operationId)).state).toBe('cancelled');
      await admin.until('n1 reports it', async () => (await problemsOf('n1')).includes('change-unfinished'));
      const other = await LabConsole.open(lab);
      try {
        await other.addHosts(['n1', 'n2', 'n3', 'n4']);
        await other.confirmMembers();
        await change({}, other);
      } finally {
        await other.close();
      }
      await admin.call('hosts.connect', { hostId: admin.hostIds.get('n4') });
      await expectProtected(['n1', 'n2', 'n4'], { fencing: 'sbd-watchdog' });
      // This console has not seen n4 join.
      await admin.confirmMembers();
      expect(await isWitness('n3')).toBe(false);
    });

    test('a host of three that is gone for good is removed', async () => {
      await addReplicated('n4', 'archive', { isOff: true });
      await cutPower('n4');
      await site.operate('deploy.removeHost', { node: 'n4', confirm: 'n4' });
      await expectProtected(['n1', 'n2'], { fencing: 'agent' });
      expect(await problemsOf('n1')).toContain('watchdog-awaits-third');
      await startsFromReplica('archive');
      await renew('n4');
    });

    test('a witness brings the watchdog back', async () => {
      await change({ witness: witnessAt('n3') });
      await expectAsAtFirst();
      expect(await problemsOf('n1')).not.toContain('watchdog-awaits-third');
    });
  });

  describe('with new hardware', () => {
    test('a dead host is reinstalled and deployed again', async () => {
      await addReplicated('n2', 'db', { isOff: true });
      await cutPower('n2');
      await expect(site.operate('deploy.removeHost', { node: 'n2', confirm: 'n2' })).rejects.toMatchObject({
        info: { remedy: expect.stringContaining('Replace a host') },
      });
      await renew('n2');
      await site.deploy('witness');
      await expectAsAtFirst();
      await startsFromReplica('db');
    });

    test('a host that works is replaced with one of another name', async () => {
      await replaceHost(admin, site.clusterId, 'n2', 'n4');
      await expectProtected(['n1', 'n4'], { fencing: 'sbd-watchdog', witness: witnessAt('n3') });
      expect((await lab.run('n2', ['test', '-e', '/etc/minime'])).exitCode).toBe(1);
      await replaceHost(admin, site.clusterId, 'n4', 'n2');
      await expectAsAtFirst();
    });

    test('a dead host is replaced under its name, and its VM that was off can start', async () => {
      await addReplicated('n2', 'mail', { isOff: true });
      await cutPower('n2');
      await renew('n2');
      await replaceHost(admin, site.clusterId, 'n2');
      await expectAsAtFirst();
      await startsFromReplica('mail');
    });
  });

  describe('with another witness or fencing', () => {
    test('a host dies while the witness moves: the other goes on alone, until the change can end', async () => {
      await addReplicated('n2', 'shop');
      const operationId = await startChange(admin, site.clusterId, { witness: witnessAt('n4') });
      await admin.until('the hosts are half configured', ({ operations }) =>
        operations
          .find(({ id }) => id === operationId)
          .steps.some(
            ({ id, state }) => id === 'configure/n1/files/etc/corosync/corosync.conf' && state === 'done',
          ),
      );
      boots.delete('n2');
      await lab.kill('n2');
      expect((await admin.finished(operationId)).state).toBe('failed');
      await site.sh('n1', 'vmcl ha resume --without n2 --without-witness && echo n2 | vmcl confirm-off n2');
      await admin.until('shop runs on n1', async () =>
        (await lab.guests.list('n1', 'running')).includes('shop'),
      );
      await lab.boot('n2');
      await admin.call('hosts.connect', { hostId: admin.hostIds.get('n2') });
      await admin.until('n2 says that only it is paused', async () =>
        (await admin.view('n2')).sections.cluster?.problems.some(
          ({ id }) => id === 'ha-pause-host-left-behind',
        ),
      );
      await change({});
      await expectProtected(['n1', 'n2'], { fencing: 'sbd-watchdog', witness: witnessAt('n4') });
      expect(await lab.guests.list('n2', 'running')).not.toContain('shop');
    });

    test('a dead witness is moved', async () => {
      boots.delete('n4');
      await lab.kill('n4');
      const { findings } = await change({ witness: witnessAt('n3') });
      expect(findings.map(({ id }) => id)).toContain('witness-not-cleaned');
      await expectAsAtFirst();
      await lab.boot('n4');
      await admin.call('hosts.connect', { hostId: admin.hostIds.get('n4') });
    });

    test('the witness is removed, and management boards fence instead', async () => {
      boards = await Bmcs.start(lab);
      const perHost = Object.fromEntries(site.hosts.map((host) => [host, boards.parameters(host)]));
      const fencing = { method: 'agent', agent: 'fence_ipmilan', shared: {}, perHost };
      const hostIds = site.hosts.map((host) => admin.hostIds.get(host));
      await admin.call('deploy.installFenceAgent', { hostIds, agent: fencing.agent });
      await change({ witness: null, fencing });
      await expectProtected(['n1', 'n2'], { fencing: 'agent' });
      expect(await isWitness('n3')).toBe(false);
    });

    test('the watchdog fences again, and a failover works', async () => {
      await change({ witness: witnessAt('n3'), fencing: { method: 'sbd-watchdog', watchdog: 'none' } });
      await expectAsAtFirst();
      const since = Date.now();
      await lab.kill('n1');
      expect((await site.failover('n1', 'web', since)).host).toBe('n2');
    });
  });
});

describe('a cluster with shared disks that changes while it runs', { concurrent: false }, () => {
  let lab, admin, clusterId, guestPid, boot;

  const sh = async (host, ...argv) => (await lab.exec(host, argv)).trim();
  /** Each change ends with a verification, except for a removal while the engine runs. */
  const expectChanged = async (wanted, fencing) => {
    await changeCluster(admin, clusterId, wanted);
    await admin.until(
      `${fencing} fences`,
      async () => (await admin.view('n1')).sections.cluster?.fencing.method === fencing,
    );
    expect(await sh('n1', 'cat', '/run/libvirt/qemu/web.pid', '/proc/sys/kernel/random/boot_id')).toBe(
      `${guestPid}${boot}`,
    );
  };
  const untilMember = (machine) =>
    admin.until(
      `${machine} is a member`,
      async () => (await admin.view(machine)).sections.cluster?.quorate === true,
    );

  beforeAll(async () => {
    buildProduct();
    lab = await Lab.fresh({ name: 'members', hosts: 3 });
    admin = await LabConsole.open(lab);
    await admin.addHosts();
    await admin.deploy(admin.spec(['n1', 'n2']));
    await Promise.all(['n1', 'n2'].map(untilMember));
    clusterId = (await admin.view('n1')).sections.cluster.id;
    await lab.addVm('n1', { name: 'web', memoryMiB: 32 });
    await lab.startVm('n1', 'web');
    guestPid = await lab.exec('n1', ['cat', '/run/libvirt/qemu/web.pid']);
    boot = await sh('n1', 'cat', '/proc/sys/kernel/random/boot_id');
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(await hostLogs(lab, task.result.startTime ?? 0));
  });
  afterAll(async () => {
    await admin?.close();
    await lab?.down();
  });

  test('a host that works hands its name and its device to a successor', async () => {
    await expectChanged({ remove: ['n2'], add: newHost(admin, 'n3', 'n2') }, 'sbd-disk');
    await untilMember('n3');
    await admin.until('n2 is bare', async () => (await admin.view('n2')).connection.state === 'bare');
  });

  test('a host joins while the engine runs, and the watchdogs take over', async () => {
    // Its old host name now stands for its successor.
    await sh('n2', 'hostname', 'third');
    const corosync = await sh('n1', 'pidof', 'corosync');
    await expectChanged(
      { add: { ...newHost(admin, 'n2', 'third'), quorumDiskDevice: lab.devices.quorum.n3 } },
      'sbd-disk',
    );
    expect(await sh('n1', 'pidof', 'corosync')).toBe(corosync);
    await untilMember('n2');
    await expectChanged({ fencing: { method: 'sbd-watchdog', watchdog: 'none' } }, 'sbd-watchdog');
  });

  test('a host leaves, and a new poison-pill disk fences the other two', async () => {
    const fencing = { method: 'sbd-disk', devices: [lab.devices.spare], watchdog: 'none' };
    await expectChanged({ remove: ['third'], fencing }, 'sbd-disk');
  });
});
