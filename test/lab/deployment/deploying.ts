import { readdir } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import {
  deploy,
  fenceTest,
  installFenceAgent,
  plan,
  removeCluster,
} from '../../../electron/console/deploy/index.ts';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { Lab } from '../lab.ts';
import { Bmcs } from '../machine/bmc.ts';
import { Report } from './admin.ts';
import { cutPowerWhileUnpacking } from './cutOff.ts';
import { type DeploymentSite, engine, members, three } from './site.ts';

/**
 * From bare hosts to a verified cluster, with interruptions on the way. Each test depends on the state that
 * the previous one leaves.
 */
export function deployingTests(site: () => DeploymentSite): void {
  test('two hosts with image files, multicast and management controllers are deployed, fenced and removed', async () => {
    const { lab, admin, expectProven, openSteps, onePreflight, reconnect } = site();
    const names = ['n1', 'n3'];
    for (const name of names) await allowLoopDevices(lab, name);
    const bmcs = await Bmcs.start(lab);
    onTestFinished(() => bmcs.stop());
    const fencingWith = (changes: Record<string, string>): DeploymentSpec['fencing'] => ({
      method: 'agent',
      agent: 'fence_ipmilan',
      shared: {},
      perHost: Object.fromEntries(names.map((name) => [name, { ...bmcs.parameters(name), ...changes }])),
    });
    const spec = admin.spec(names, {
      fencing: fencingWith({}),
      transport: { kind: 'udp-multicast', address: '239.192.7.7', port: 5410 },
      quorumDisks: { kind: 'image', folder: '/srv/vms', sizeMiB: 40 },
      hosts: admin
        .spec(names)
        .hosts.map((host) => ({ ...host, linkAddresses: host.linkAddresses.slice(0, 1) })),
    });
    const missing = await onePreflight(spec);
    expect(missing.map(({ id, host }) => `${id} ${host}`).toSorted()).toEqual([
      'fence-agent-missing n1',
      'fence-agent-missing n3',
    ]);
    const nodes = names.map((name) => ({ name, hostId: name, remote: admin.remote(name) }));
    await installFenceAgent(nodes, 'fence_ipmilan', admin.context(new Report()));
    const password = 'not the password';
    const wrong = await onePreflight({ ...spec, fencing: fencingWith({ password }) });
    expect(wrong.map(({ id, host }) => `${id} ${host}`).toSorted()).toEqual([
      'fence-agent-fails n1',
      'fence-agent-fails n3',
    ]);
    expect(JSON.stringify(wrong)).not.toContain(password);

    const images = async () =>
      (await readdir(lab.sharedDirectory)).filter((file) => file.startsWith('quorum-'));
    const report = new Report();
    const result = await deploy(spec, admin.context(report));
    expectProven(report, names);
    expect((await images()).toSorted()).toEqual(['quorum-n1.img', 'quorum-n3.img']);
    expect((await openSteps(spec)).open).toEqual([]);

    const ref = { clusterId: result.clusterId, members: members(names) };
    await fenceTest(ref, 'n3', admin.context(new Report()), 'lab');
    expect(bmcs.orders).toEqual(['n3 set power 0', 'n3 set power 1']);
    await reconnect('n3');
    // Removing the cluster now would interrupt the quorum disk's return to n3.
    const isHome = async () =>
      (await lab.run('n3', ['mountpoint', '--quiet', `${hostPaths.quorumDisks}/n3`])).exitCode === 0;
    await expect.poll(isHome, { interval: 1000 }).toBe(true);
    await removeCluster(ref, admin.context(new Report()), { keepPackages: true });
    expect(await images()).toEqual([]);
    // Another process that opens the device, such as udev, can keep it for a moment.
    const columns = 'NAME,AUTOCLEAR,BACK-FILE';
    const left = () => lab.exec('n1', ['losetup', '--list', '--noheadings', '--output', columns]);
    await expect.poll(left).not.toContain('quorum-');
  });

  test('a host that dies during the installation leaves no cluster engine running anywhere', async () => {
    const { lab, admin, runningUnits, reconnect } = site();
    const report = new Report();
    let killed: Promise<void> | undefined;
    // Waits there for the moment: it would be over if this process learned of it first.
    report.onStep = (id, state) => {
      if (id === 'n2/packages/install' && state === 'running') killed = cutPowerWhileUnpacking(lab, 'n2');
    };
    await expect(deploy(admin.spec(three), admin.context(report))).rejects.toMatchObject({
      info: { host: 'n2', remedy: expect.any(String) },
    });
    await killed;
    expect(await runningUnits(['n1', 'n3'])).toEqual([]);
    for (const name of ['n1', 'n3']) {
      expect((await lab.run(name, ['test', '-e', '/run/systemd/system/corosync.service'])).exitCode).toBe(1);
    }
    await lab.boot('n2');
    await reconnect('n2');
    expect(await lab.exec('n2', ['dpkg', '--audit'])).toContain('must be reinstalled');
  });

  test('cancelling while the engine starts stops it on all hosts', async () => {
    const { lab, admin, runningUnits } = site();
    const abort = new AbortController();
    const report = new Report();
    report.onStep = (id, state) => {
      if (id === 'n2/engine/start' && state === 'running') abort.abort();
    };
    await expect(deploy(admin.spec(three), admin.context(report, abort.signal))).rejects.toMatchObject({
      kind: 'cancelled',
    });
    expect(report.states('done')).toContain('n2/packages/unpack-again');
    expect(await runningUnits(three)).toEqual([]);
    for (const name of three) {
      expect(await lab.exec(name, ['dpkg', '--audit'])).toBe('');
      expect((await lab.run(name, ['systemctl', 'is-enabled', ...engine])).stdout).not.toContain('enabled');
    }
  });

  test('a second deployment finishes the rest, and the cluster is verified', async () => {
    const { lab, admin, cluster, expectProven } = site();
    const spec = admin.spec(three);
    const reviewed = await plan(spec, admin.context(new Report()));
    const shown = JSON.stringify(reviewed);
    const report = new Report();
    const result = await deploy(spec, admin.context(report), { planId: reviewed.id });
    expect(report.states('failed')).toEqual([]);
    cluster.clusterId = result.clusterId;
    process.stderr.write(`phases of the deployment in ms: ${JSON.stringify(result.durations)}\n`);
    expectProven(report, three);
    const key = await lab.exec('n1', ['cat', hostPaths.clusterKey]);
    for (const name of three) {
      expect(
        await lab.exec(name, ['stat', '--format=%a %U', '/etc/corosync/authkey', hostPaths.clusterKey]),
      ).toBe('400 root\n600 root\n');
      expect(await lab.exec(name, ['cat', hostPaths.clusterKey])).toBe(key);
    }
    expect(shown).not.toContain(key.trim());
  });

  test('a third deployment changes nothing', async () => {
    const { admin, openSteps } = site();
    const spec = admin.spec(three);
    const { reviewed, open } = await openSteps(spec);
    expect(open).toEqual([]);
    expect(reviewed.steps.some((step) => step.destructive)).toBe(false);
    const result = await deploy(spec, admin.context(new Report()), { planId: reviewed.id });
    expect(result.steps).toEqual({ done: 0, unchanged: reviewed.steps.length });
  });
}

/** Lab hosts have device nodes only for their own disks. This adds all loop devices, at every boot. */
async function allowLoopDevices(lab: Lab, name: string): Promise<void> {
  const nodes = Array.from({ length: 128 }, (_, index) => `b /dev/loop${index} 0660 root disk - 7:${index}`);
  const file = '/etc/tmpfiles.d/loop-devices.conf';
  const stdin = `${['c /dev/loop-control 0660 root disk - 10:237', ...nodes].join('\n')}\n`;
  await lab.exec(name, ['tee', file], { stdin });
  await lab.exec(name, ['systemd-tmpfiles', '--create', file]);
}
