import { expect, test } from 'vitest';
import {
  deploy,
  plan,
  reviewUpdate,
  updateHostProgram,
  verify,
} from '../../../electron/console/deploy/index.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { Report } from './admin.ts';
import { expectLibvirtClosed, expectRestrictedKey } from './dispatchKey.ts';
import { type DeploymentSite, members, three } from './site.ts';

/**
 * What a deployed cluster does, and how it is repaired. Each test depends on the state that the previous one
 * leaves.
 */
export function runningTests(site: () => DeploymentSite): void {
  test('hosts query each other with keys that allow nothing else', async () => {
    const { lab } = site();
    await expect(expectRestrictedKey(lab, 'n1', 'n2')).resolves.toBeUndefined();
    await expect(expectLibvirtClosed(lab, 'n1', 'n2')).resolves.toBeUndefined();
  });

  test('a deployment does not overwrite changes made on a host after the review', async () => {
    const { lab, admin, cluster } = site();
    const spec = admin.spec(three);
    const reviewed = await plan(spec, admin.context(new Report()));
    await lab.exec('n2', ['sh', '-c', 'echo >> /etc/corosync/corosync.conf']);
    await expect(deploy(spec, admin.context(new Report()), { planId: reviewed.id })).rejects.toMatchObject({
      kind: 'conflict',
    });
    const report = new Report();
    await verify({ clusterId: cluster.clusterId, members: members(three) }, admin.context(report));
    expect(report.findings.filter((one) => one.severity === 'error').map((one) => one.host)).toEqual(['n2']);
  });

  test('hosts can query each other even if root is locked and their own sshd is stopped', async () => {
    const { lab, admin, breaking } = site();
    await breaking('n3', ['usermod', '--lock', 'root'], ['usermod', '--unlock', 'root']);
    // This also repairs what the test before it has changed.
    await deploy(admin.spec(three), admin.context(new Report()));
    await breaking('n2', ['systemctl', 'stop', 'ssh.service'], ['systemctl', 'start', 'ssh.service']);
    // Busy hosts may answer too late at first.
    const ask = async () => (await lab.run('n1', [hostPaths.command, 'peers'])).exitCode;
    await expect.poll(ask).toBe(0);
  });

  test('an older host program is updated host by host, and can then query other hosts', async () => {
    const { lab, admin, cluster, runningUnits, expectVerified } = site();
    for (const name of three) {
      await lab.exec(name, ['systemctl', 'disable', '--now', 'minime-dispatch.service']);
      await lab.exec(name, ['rm', '--recursive', hostPaths.dispatch]);
      await lab.exec(name, ['sed', '--in-place', '/"dispatch": {/,/^  },/d', hostPaths.hostConfig]);
    }
    for (const name of three)
      await lab.exec(name, [
        'sh',
        '-c',
        `sed -i 's/"vmclVersion": "[^"]*"/"vmclVersion": "0.0.1"/' ${hostPaths.manifest}; echo '//' >> ${hostPaths.program}`,
      ]);
    const report = new Report();
    const ref = { clusterId: cluster.clusterId, members: members(three) };
    // The hosts no longer have keys for each other. The update must detect that before it changes anything.
    await expect(updateHostProgram(ref, admin.context(new Report()))).rejects.toMatchObject({
      kind: 'conflict',
    });
    const { id: reviewed } = await reviewUpdate(ref, admin.context(new Report()));
    await updateHostProgram(ref, admin.context(report), { reviewed });
    expect(report.states('done').filter((id) => id.endsWith(hostPaths.program))).toHaveLength(3);
    expect(report.states('failed')).toEqual([]);
    expect(await runningUnits(three)).toHaveLength(9);
    await expectVerified(three);
  });
}
