import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  addHost,
  deploy,
  preflight,
  removeCluster,
  removeHost,
  reviewUpdate,
  updateHostProgram,
  verify,
} from '../../electron/console/deploy/index.ts';
import { Report } from './deployment/admin.ts';
import { DeploymentSite, members, three } from './deployment/site.ts';

const two = ['n1', 'n2'];
const rich = (source: string, port: string, action: string): string =>
  `family=ipv4 source address=${source} port port=${port} protocol=tcp ${action}`;

/** What an admin would type. `own` comes as close to a rule of Minime as it can. */
const firewalls = [
  {
    name: 'ufw',
    like: 'ubuntu-26.04',
    list: 'ufw show added',
    own: (peer: string) => `ufw allow proto tcp from ${peer} to any port 7790`,
    block: 'ufw deny 7790/tcp',
    unblock: 'ufw delete deny 7790/tcp',
    closeMigration: (peer: string) => `ufw delete allow proto tcp from ${peer} to any port 49152:49215`,
    off: 'ufw disable',
    on: 'ufw --force enable',
  },
  {
    name: 'firewalld',
    like: 'rhel-9',
    list: 'firewall-cmd --list-all-zones && firewall-cmd --permanent --list-all-zones',
    // Not permanent, so a reload would lose both.
    own: (peer: string) =>
      `firewall-cmd --zone=work --add-source=${peer}/31 && firewall-cmd --zone=work --add-rich-rule='rule ${rich(peer, '7790', 'accept')}'`,
    block: `firewall-cmd --add-rich-rule='rule ${rich('10.0.0.0/8', '7790', 'reject')}'`,
    unblock: `firewall-cmd --remove-rich-rule='rule ${rich('10.0.0.0/8', '7790', 'reject')}'`,
    closeMigration: (peer: string) =>
      `firewall-cmd --remove-rich-rule='rule priority=7790 ${rich(peer, '49152-49215', 'accept')}'`,
    off: 'systemctl stop firewalld',
    on: 'systemctl start firewalld && firewall-cmd --reload',
  },
] as const;

/** Each test builds on the one before. */
describe.each(firewalls)('a cluster behind $name', (firewall) => {
  let site: DeploymentSite;
  let before: string[];
  const shell = (name: string, script: string) => site.lab.exec(name, ['sh', '-c', script]);
  const rulesOf = (names: readonly string[]) => Promise.all(names.map((name) => shell(name, firewall.list)));
  const addressOf = (name: string): string => site.lab.host(name).heartbeatAddresses[0];
  const context = (report = new Report()) => site.admin.context(report);
  const cluster = (names: readonly string[]) => ({ ...site.cluster, members: members(names) });

  beforeAll(async () => {
    site = await DeploymentSite.open({
      name: process.env.MINIME_LAB ?? 'wall',
      hosts: 3,
      like: firewall.like,
    });
    await shell('n1', firewall.own(addressOf('n2')));
    before = await rulesOf(three);
  });
  afterAll(() => site?.close());

  test('preflight neither fails on closed ports nor vouches for them', async () => {
    const findings = await preflight(site.admin.spec(two), context());
    expect(findings.filter(({ severity }) => severity === 'error')).toEqual([]);
    const ids = findings.map(({ id }) => id);
    expect(ids.filter((id) => /^(ports-to-open|heartbeat-link|dispatch|migration-.*)$/.test(id))).toEqual([
      'ports-to-open',
      'ports-to-open',
    ]);
    expect(await rulesOf(three)).toEqual(before);
  });

  test("a rule of the admin's that blocks a port stops the deployment before it erases a disk", async () => {
    await site.breaking('n2', ['sh', '-c', firewall.block], ['sh', '-c', firewall.unblock]);
    const report = new Report();
    await expect(deploy(site.admin.spec(two), context(report))).rejects.toThrow('n1 cannot ask n2');
    expect(report.states('done').filter((id) => id.includes('/format/'))).toEqual([]);
  });

  test('deployment opens the ports to its own hosts only', async () => {
    const report = new Report();
    site.cluster.clusterId = (await deploy(site.admin.spec(two), context(report))).clusterId;
    expect(report.problems('ok')).toEqual(
      expect.arrayContaining(['migration-ports -', 'storage-heartbeat n1', 'storage-heartbeat n2']),
    );
    expect((await site.openSteps(site.admin.spec(two))).open).toEqual([]);
    expect.soft(report.findings.filter(({ id }) => id === 'migration-blocked')).toEqual([]);
    const reaches = async (name: string) =>
      (await site.lab.run(name, ['timeout', '3', 'bash', '-c', `: </dev/tcp/${addressOf('n1')}/7790`]))
        .exitCode === 0;
    expect([await reaches('n2'), await reaches('n3')]).toEqual([true, false]);
  });

  test('the verification finds closed migration ports and a silent heartbeat, and an update repairs both', async () => {
    await shell(
      'n2',
      `systemctl stop minime-heartbeat && ${firewall.closeMigration(addressOf('n1'))} && sleep 6`,
    );
    const report = new Report();
    await verify(cluster(two), context(report));
    expect
      .soft(report.problems('error', 'warning').toSorted())
      .toEqual(['migration-blocked n2', 'storage-heartbeat-off n2', 'storage-heartbeat-unheard n1']);
    const { id, steps } = await reviewUpdate(cluster(two), context());
    expect(steps.map((step) => step.id)).toEqual([`n2/keys/firewall/${firewall.name}`]);
    await updateHostProgram(cluster(two), context(), { reviewed: id });
    expect((await site.openSteps(site.admin.spec(two))).open).toEqual([]);
  });

  test('the rules follow a host that joins and leaves', async () => {
    const ofTwo = await rulesOf(three);
    const [host] = site.admin.spec(['n3']).hosts;
    if (host === undefined) throw new Error('the spec has one host');
    const report = new Report();
    await addHost(cluster(two), { host, quorumDiskDevice: site.lab.devices.quorum.n3 }, context(report));
    expect(report.problems('ok')).toContain('migration-ports -');
    await removeHost(cluster(three), 'n3', context(), { keepPackages: true });
    const lines = (texts: string[]) => texts.map((text) => text.split('\n').toSorted());
    expect(lines(await rulesOf(three))).toEqual(lines(ofTwo));
  });

  test("removal leaves exactly the admin's rules, also in a firewall that is off", async () => {
    await shell('n2', firewall.off);
    await removeCluster(cluster(two), context(), { keepPackages: true });
    await shell('n2', firewall.on);
    expect(await rulesOf(three)).toEqual(before);
  });
});
