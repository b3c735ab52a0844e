import { expect, it } from 'vitest';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { probeOf } from '../facts/probe.ts';
import { firewallsOf, migrationPortsOf } from '../firewall/firewall.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { firewallSteps } from './firewall.ts';

const spec: DeploymentSpec = {
  ...specOf(2),
  hosts: [1, 2].map((n) => ({ hostId: `n${n}`, nodeName: `n${n}`, linkAddresses: [`FD00:0:0::${n}`] })),
};

/** The commands for n1, on which all other tools are missing. The suite `firewalls` runs the real ones. */
async function planned(answers: Record<string, string>, wanted = spec, qemuConf = ''): Promise<string[]> {
  const remote = new ScriptedHost('n1');
  remote.answer = (argv) => {
    const stdout = answers[argv.join(' ')];
    return stdout === undefined ? { code: 127 } : { stdout };
  };
  await remote.writeFile('/etc/libvirt/qemu.conf', qemuConf, { mode: '0600' });
  const host = {
    node: { name: 'n1', hostId: 'n1', remote },
    firewalls: await firewallsOf(probeOf(remote)),
    migrationPorts: await migrationPortsOf(probeOf(remote)),
  };
  return firewallSteps(wanted, host).flatMap(({ action }) =>
    action.kind === 'command' ? (action.argv[2]?.split('\n') ?? []) : [],
  );
}

const ufw = (status: string, ...rules: string[]) => ({
  'ufw status': `Status: ${status}\n`,
  'ufw show added': rules.join('\n'),
});
const allow = (ports: string, source = 'fd00::2'): string =>
  `ufw allow from ${source} to any port ${ports} comment 'Minime cluster'`;

it('opens the ports of the transport, and those that libvirt is set to', async () => {
  const transport = { kind: 'udp-multicast', address: 'ff05::1', port: 6000 } as const;
  const conf = '#migration_port_min = 1\nmigration_port_max = 49160\n';
  expect(await planned(ufw('active'), { ...spec, transport }, conf)).toEqual(
    ['5999:6000 proto udp', '7790 proto tcp', '49152:49160 proto tcp'].map((ports) => allow(ports)),
  );
});

it("does not let ufw replace a rule of the admin's", async () => {
  const own = [
    'ufw deny from fd00::2 to any port 7790 proto tcp',
    "ufw allow log from fd00::2 to any port 5405 proto udp comment 'mine'",
  ];
  expect(await planned(ufw('active', ...own))).toEqual([allow('49152:49215 proto tcp')]);
});

it('only removes former hosts from a firewall that is off', async () => {
  const former = allow('7790 proto tcp', 'fd00::3');
  expect(await planned(ufw('inactive', allow('7790 proto tcp'), former))).toEqual([
    former.replace('ufw', 'ufw delete'),
  ]);
});

it('does not take rules that cannot be read for none', async () => {
  await expect(planned({ 'ufw status': 'Status: active\n' })).rejects.toThrow('ufw failed');
});

it.each([
  ['dmz\n  interfaces: eth0\n', ['public']],
  ['internal\n  interfaces: eth0 bond+\npublic (default)\n', ['internal']],
  ['work\n  sources: fd00::/64\ndrop\n  sources: 10.0.0.0/8 fd01::2\n', ['work', 'public']],
  ['work\n  sources: ipset:hosts\n', ['work', 'public']],
])('chooses the zones of firewalld that a packet can get into: %j', async (zones, expected) => {
  const lines = await planned({
    'firewall-cmd --state': 'running\n',
    'firewall-cmd --get-active-zones': zones,
    'firewall-cmd --get-default-zone': 'public\n',
    'firewall-cmd --list-all-zones': zones,
    'firewall-cmd --permanent --list-all-zones': zones,
    'ip -json address show':
      '[{"ifname":"bond0","addr_info":[{"local":"fd00::1","prefixlen":64,"scope":"global"}]}]',
  });
  expect(lines.flatMap((line) => /^firewall-cmd --zone=(\w+)/.exec(line)?.[1] ?? [])).toEqual(expected);
});
