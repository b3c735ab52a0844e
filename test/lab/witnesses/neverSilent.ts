import { expect, test } from 'vitest';
import type { Site } from '../failover/site.ts';
import { lunBoots, lunHosts, untilSaved } from './lun.ts';
import { untilProblem, untilTold } from './told.ts';

/** No VM stays down, or runs twice, in silence. */
export function neverSilentTests(site: () => Site): void {
  const untilLunRuns = async (but = ''): Promise<string> => {
    await site().poll('lun runs', async () => (await lunHosts(site())).some((host) => host !== but));
    const [host = ''] = await lunHosts(site());
    return host;
  };

  test('a QEMU that is ended with SIGTERM is started again, and one that libvirt ends stays off', async () => {
    const { lab } = site();
    const [boots, host] = [await lunBoots(site()), await untilLunRuns()];
    await lab.stopVm('n3', 'files');
    await lab.exec(host, ['sh', '-c', '/bin/kill -TERM $(cat /run/libvirt/qemu/lun.pid)']);
    await site().poll('lun has booted again', async () => (await lunBoots(site())) > boots);
    await site().poll('files is no longer wanted', async () => {
      return !(await lab.exec('n3', ['cat', '/var/lib/minime/quorum/n3/running.json'])).includes('"files"');
    });
    expect(await site().hostsOf('files')).toEqual([]);
    await lab.startVm('n3', 'files');
    await untilSaved(site(), 'n3', 'files');
  });

  test('a VM follows three clean reboots of its hosts', async () => {
    const { lab } = site();
    site().begin();
    const boots = await lunBoots(site());
    for (let reboots = 1; reboots <= 3; reboots++) {
      const host = await untilLunRuns();
      await untilSaved(site(), host, 'lun');
      // Otherwise it could be back in time to start its VMs itself.
      await lab.run(host, ['systemctl', 'poweroff']);
      await site().poll(`${host} is off`, async () => !(await lab.isPowered(host)), 120);
      await untilLunRuns(host);
      await lab.boot(host);
      await site().untilQuiet();
    }
    await untilTold(site(), 'shut down: ');
    expect(await lunBoots(site())).toBe(boots + 3);
    await site().expectExactlyOnce();
  });

  test('after a power cut the poison-pill disk is minutes late: the admins are told, and all VMs start when it is there', async () => {
    const { lab, hostNames } = site();
    const boots = await lunBoots(site());
    for (const host of hostNames) {
      const hasCopy = ['test', '-s', '/var/lib/minime/notifications.sealed'];
      await site().poll(
        `${host} knows whom to notify`,
        async () => (await lab.run(host, hasCopy)).exitCode === 0,
      );
    }
    await lab.kill(...hostNames);
    await lab.breakDisk('sbd', 'gone');
    site().begin();
    try {
      for (const host of hostNames) await lab.powerOn(host);
      for (const host of hostNames)
        await untilTold(site(), `The cluster engine of ${host} does not run`, 130);
      expect(site().mailbox.posted.at(-1)?.text).toContain('SBD needs the poison-pill disk');
      const hasGivenUp = async (host: string): Promise<boolean> =>
        (await lab.run(host, ['journalctl', '--boot', '--unit=sbd', '--grep=Failed to start'])).exitCode ===
        0;
      await site().poll(
        'systemd has given SBD up',
        async () => !(await Promise.all(hostNames.map(hasGivenUp))).includes(false),
        60,
      );
    } finally {
      await lab.mendDisk('sbd');
    }
    await site().untilQuiet();
    await site().expectExactlyOnce();
    expect(await lunBoots(site())).toBe(boots + 1);
    await untilTold(site(), 'are running');
  });

  test('the admins are told of a host whose agent cannot be started', async () => {
    const { lab } = site();
    const program = '/usr/lib/minime/vmcl.cjs';
    site().begin();
    await lab.exec('n1', ['sh', '-ec', `mv ${program} ${program}.away; systemctl stop minime-agent`]);
    try {
      await untilTold(site(), 'The agent of n1 does not run', 130);
      expect(site().mailbox.posted.at(-1)).toMatchObject({ host: 'n2', kind: 'failover-waits' });
    } finally {
      await lab.exec('n1', ['sh', '-ec', `mv ${program}.away ${program}; crm_resource --cleanup`]);
    }
    await site().untilQuiet();
  });

  test('a VM that is started by hand on a second host is reported, also by vmcl status', async () => {
    const { lab, hostNames } = site();
    const host = await untilLunRuns();
    const other = hostNames.find((name) => name !== host) ?? '';
    const xml = await lab.exec(host, ['virsh', 'dumpxml', '--inactive', 'lun']);
    site().begin();
    await lab.exec(other, ['sh', '-ec', 'cat >/run/lun.xml; virsh -q create /run/lun.xml'], { stdin: xml });
    const title = `lun runs on ${[host, other].sort().join(' and on ')}.`;
    console.log(`The admins were told after ${await untilTold(site(), title)} s.`);
    expect(await untilProblem(site(), 'vm-runs-twice')).toMatchObject({ severity: 'error', subject: 'lun' });
    await site().poll('vmcl status says so', async () =>
      (await lab.run(host, ['vmcl', 'status'])).stdout.includes(title),
    );
    for (const name of [other, host]) await lab.stopVm(name, 'lun');
    await site().until('it is over', ({ hosts }) =>
      hosts.every(({ sections }) => sections.failover?.problems.every(({ id }) => id !== 'vm-runs-twice')),
    );
  });
}
