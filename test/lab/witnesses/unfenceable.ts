import { afterAll, expect, test } from 'vitest';
import type { Site } from '../failover/site.ts';
import { laySerialCable } from '../machine/serialCable.ts';
import { lunBoots, lunHosts } from './lun.ts';
import { untilProblem, untilTold } from './told.ts';

/** SBD stops with the engine. A poison pill is then reported as delivered, and nobody takes it. `lun` runs on n2. */
export function unfenceableTests(site: () => Site): void {
  let cable: ReturnType<typeof laySerialCable> | undefined;
  afterAll(() => cable?.pull());

  const expectUntouched = async (): Promise<void> => {
    expect(await lunBoots(site())).toBe(1);
    expect(await lunHosts(site())).toEqual(['n2']);
    expect(await site().hostsOf('wiki')).toEqual(['n2']);
  };
  const links = async (host: string, change: 'cutLink' | 'mendLink', ...numbers: number[]): Promise<void> => {
    for (const link of numbers) await site().lab[change](host, link);
  };

  test('the wizard finds a serial cable, and the hosts hear each other on it and on the storage', async () => {
    const { lab, console: console_ } = site();
    cable = laySerialCable(lab.name, 'n2', 'n3');
    const hostIds = ['n2', 'n3'].map((name) => console_.hostIds.get(name) ?? '');
    let ports: { hostId: string; port: string }[] = [];
    await site().poll('both hosts have a port', async () => {
      const { hosts } = await console_.call('deploy.facts', { hostIds });
      ports = hosts.flatMap(({ hostId, serialPorts = [] }) =>
        serialPorts.map(({ path }) => ({ hostId, port: path })),
      );
      return ports.length === 2;
    });
    expect((await console_.call('deploy.findCables', { ports })).cables).toEqual([ports]);

    const serialCables = [ports.map(({ port }, index) => ({ host: `n${index + 2}`, port }))];
    const { findings } = await console_.deploy({ ...console_.spec(), serialCables });
    expect(findings.map(({ id }) => id)).toEqual(expect.arrayContaining(['serial-cable', 'storage-locks']));
    await site().until('n3 hears n2 on the cable, and all hosts on the storage', ({ hosts }) => {
      const { heartbeats = [] } =
        hosts.find(({ sections }) => sections.system?.nodeName === 'n3')?.sections.cluster ?? {};
      const heard = heartbeats
        .filter(({ state }) => state === 'beating')
        .map(({ via, host }) => `${via} ${host}`);
      return heard.join() === 'storage n1,storage n2,storage n3,serial n2';
    });
  });

  test('a host whose engine is stopped cannot be fenced, and a fencing that is forced starts none of its VMs', async () => {
    const { lab } = site();
    await lab.exec('n2', ['systemctl', 'stop', 'corosync']);
    await untilProblem(site(), 'failover-host-runs-on');
    const refused = await lab.run('n1', ['vmcl', 'fence', 'n2'], { stdin: 'n2\n' });
    expect(refused.exitCode).not.toBe(0);
    expect(refused.stderr).toContain('SBD does not run there');

    await lab.exec('n1', ['stonith_admin', '--reboot', 'n2']);
    // A new agent decides anew, now that the engine reports the host as fenced.
    await decideAnew(site());
    await untilProblem(site(), 'failover-host-runs-on');
    await expectUntouched();
    await lab.exec('n2', ['systemctl', 'start', 'pacemaker']);
    await site().untilQuiet();
  });

  test('its engine is stopped while a switch is down, and the cluster fences it: its VMs stay where they are', async () => {
    const { lab } = site();
    site().begin();
    await links('n1', 'cutLink', 1, 2);
    await links('n2', 'cutLink', 1, 2);
    await site().until('no host has quorum', ({ hosts }) =>
      hosts.every(({ sections }) => sections.cluster?.quorate === false),
    );
    await lab.exec('n2', ['systemctl', 'stop', 'corosync']);
    await lab.heal();
    await untilProblem(site(), 'failover-host-runs-on');
    expect(await lab.exec('n1', ['stonith_admin', '--verbose', '--history', 'n2'])).toMatch(
      /reboot of n2 successful.*pacemaker-controld/,
    );
    await expectUntouched();
  });

  test('cut off from all networks too, it is known to be alive: by the storage, and without that by the cable', async () => {
    const { lab } = site();
    await links('n2', 'cutLink', 0, 1, 2);
    await untilProblem(site(), 'failover-host-alive', 'in /srv/vms');
    await untilTold(site(), 'n2 is cut off from the network, but alive.');
    await lab.exec('n2', ['systemctl', 'stop', 'minime-heartbeat']);
    await untilProblem(site(), 'failover-host-alive', 'on the serial cable');
    await expectUntouched();
  });

  test('once nothing is heard of it, its VMs wait for an admin, since it may only have lost the storage', async () => {
    const { lab, clusterId } = site();
    await cable?.pull();
    await untilProblem(site(), 'failover-fencing-unproved', 'SBD had stopped there');
    await expectUntouched();

    await lab.kill('n2');
    await site().console.call('failover.confirmFenced', { clusterId, target: 'n2', confirm: 'n2' });
    const record = await site().ended('failover', ['n2']);
    expect(record.seen?.n2).toContain('n2 was cut off from the network, but alive.');
    expect(await lunBoots(site())).toBe(2);
    await lab.heal();
    await lab.boot('n2');
    await site().untilQuiet();
    await site().expectExactlyOnce();
  });
}

async function decideAnew(site: Site): Promise<void> {
  const { lab } = site;
  const decided = '/run/minime/activity-failover.json';
  const restart = `systemctl stop minime-agent; rm -f ${decided}; systemctl start minime-agent`;
  await Promise.all(['n1', 'n3'].map((host) => lab.exec(host, ['sh', '-ec', restart])));
  await site.poll('a new agent has decided', async () => {
    const read = await Promise.all(['n1', 'n3'].map((host) => lab.run(host, ['cat', decided])));
    return read.some(({ stdout }) => stdout.includes('failover-host-runs-on'));
  });
}
