import { describe, expect, it } from 'vitest';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { debian } from '../distributions/debian.ts';
import type { ExistingCluster } from '../facts/existingCluster.ts';
import { probeOf } from '../facts/probe.ts';
import type { Inspection } from '../plan/inspection.ts';
import { withoutPackages } from '../plan/packages/nodePlan.ts';
import { assignNodeIds } from '../record.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { checkChoices } from './choices.ts';
import { checkClocks } from './clocks.ts';
import { checkDispatchPort } from './dispatch.ts';
import { checkExisting } from './existing.ts';
import { checkAddresses, checkMount, checkPackages } from './host.ts';
import { checkIdentity } from './identity.ts';
import { checkWatchdog } from './watchdog.ts';

function inspection(name: string, changes: Partial<Inspection> = {}): Inspection {
  return {
    node: { name, hostId: name, remote: new ScriptedHost(name) },
    hostname: name,
    machineId: `id-of-${name}`,
    distribution: debian,
    release: { prettyName: 'Debian 13', tested: true },
    packages: { wanted: [], missing: [], added: [], unavailable: [], cutOff: null },
    existing: bare,
    devices: [],
    dispatch: { keys: { client: null, host: null }, rootLocked: false },
    watchdogs: { devices: ['/dev/watchdog'], driver: null },
    cib: null,
    ...changes,
  };
}

const bare: ExistingCluster = { corosyncRunning: false, pacemakerRunning: false, configuredResources: false };
const manifest = (clusterId: string) => ({
  format: 1 as const,
  clusterId,
  vmclVersion: '1',
  writtenAt: 0,
  files: [],
  packages: [],
  units: [],
});
const record = (spec: DeploymentSpec) => ({ format: 1 as const, clusterId: 'ours', nodeIds: {}, spec });
const conf = {
  clusterName: 'theirs',
  transport: 'knet',
  nodes: [{ nodeId: 1, name: 'a', addresses: { 0: '10.0.0.1' } }],
  bindAddresses: [],
};
const ourConf = { ...conf, clusterName: 'office' };
const ids = (findings: { id: string; severity: string }[]) =>
  findings.filter((one) => one.severity !== 'ok').map((one) => one.id);

describe('the port on which hosts query each other', () => {
  const listening = 'LISTEN 0 128 0.0.0.0:7790 0.0.0.0:* users:(("nginx",pid=7,fd=3))';

  it.each([
    ['free', '', 3, []],
    ['ours', listening, 0, []],
    ["somebody else's", listening, 3, ['port-in-use']],
  ])('may be: %s', async (_, stdout, code, expected) => {
    const host = new ScriptedHost('n1');
    host.answer = (argv) => (argv[0] === 'ss' ? { stdout } : { code });
    expect(ids(await checkDispatchPort(probeOf(host), 'n1'))).toEqual(expected);
  });
});

describe('choices', () => {
  it('are accepted by default', () => {
    expect(ids(checkChoices(specOf(3)))).toEqual([]);
  });

  it.each([
    [
      'duplicate-name',
      (spec: DeploymentSpec) => ({
        ...spec,
        hosts: spec.hosts.map((host, index) => ({ ...host, nodeName: index === 1 ? 'N1' : host.nodeName })),
        quorumDisks: { kind: 'image' as const, folder: '/srv', sizeMiB: 100 },
      }),
    ],
    [
      'duplicate-host',
      (spec: DeploymentSpec) => ({ ...spec, hosts: spec.hosts.map((host) => ({ ...host, hostId: 'same' })) }),
    ],
    [
      'uneven-links',
      (spec: DeploymentSpec) => ({
        ...spec,
        hosts: spec.hosts.map((host, index) =>
          index === 0 ? { ...host, linkAddresses: ['10.0.1.11'] } : host,
        ),
      }),
    ],
    [
      'duplicate-address',
      (spec: DeploymentSpec) => ({
        ...spec,
        hosts: spec.hosts.map((host) => ({ ...host, linkAddresses: ['10.0.1.1'] })),
      }),
    ],
    [
      'one-link-only',
      (spec: DeploymentSpec) => ({ ...spec, transport: { kind: 'udp-broadcast' as const, port: 5405 } }),
    ],
    [
      'no-quorum-disk',
      (spec: DeploymentSpec) => ({
        ...spec,
        quorumDisks: { kind: 'device' as const, devices: { n1: '/dev/a', n2: '/dev/b' } },
      }),
    ],
    [
      'device-chosen-twice',
      (spec: DeploymentSpec) => ({
        ...spec,
        quorumDisks: {
          kind: 'device' as const,
          devices: { n1: '/dev/a', n2: '/dev/b', n3: '/dev/disk/by-id/sbd' },
        },
      }),
    ],
  ])('are refused as %s', (id, change) => {
    expect(ids(checkChoices(change(specOf(3))))).toContain(id);
  });

  it.each([
    [['kvm', 'kvm2', 'kvm-2'], []],
    [['kvm', 'kvm-home', 'n3'], ['clashing-names']],
    [['1', 'n2', 'agent-1'], ['clashing-names']],
    [['n1', 'a-monitor', 'a'], ['clashing-names']],
  ])('must give each element of the CIB an ID of its own: %j', (names, expected) => {
    const spec = specOf(3, { quorumDisks: { kind: 'image', folder: '/srv', sizeMiB: 100 } });
    const hosts = spec.hosts.map((host, index) => ({ ...host, nodeName: names[index] }));
    const findings = checkChoices({ ...spec, hosts });
    expect(ids(findings)).toEqual(expected);
    for (const { title } of findings.filter(({ id }) => id === 'clashing-names'))
      expect(title).toContain(names.filter((name) => !/^n\d$/.test(name)).join(' and '));
  });

  it('allow fencing by watchdog alone only if the survivors have a majority', () => {
    const fencing = { method: 'sbd-watchdog' as const, watchdog: { device: '/dev/watchdog' } };
    expect(ids(checkChoices(specOf(2, { fencing })))).toEqual(['watchdog-needs-three']);
    expect(ids(checkChoices(specOf(3, { fencing })))).toEqual([]);
  });
});

describe('an existing cluster', () => {
  const spec = specOf(3);
  const inUse = (deployed: DeploymentSpec) => ({
    ...{ manifest: manifest('ours'), record: record(deployed), corosyncConf: ourConf },
    configuredResources: true,
  });
  it.each<[string, Partial<ExistingCluster>, string[]]>([
    ['none', {}, []],
    ['unreadable', { unreadable: 'Line 1: x' }, ['unparsable-corosync-conf']],
    ['another', { corosyncConf: conf }, ['foreign-cluster']],
    ['another of Minime', { manifest: manifest('other'), corosyncConf: conf }, ['foreign-cluster']],
    ['resources left over', { configuredResources: true }, ['left-over-resources']],
    ['ours, begun', { manifest: manifest('ours') }, []],
    [
      'ours, finished',
      { manifest: manifest('ours'), record: record(spec), corosyncConf: ourConf, configuredResources: true },
      [],
    ],
    [
      'ours, other choices',
      { manifest: manifest('ours'), record: record({ ...spec, clusterName: 'x' }) },
      ['cannot-change'],
    ],
    [
      'ours, in use, with another quorum disk for a host',
      inUse({
        ...spec,
        quorumDisks: { kind: 'device', devices: { n1: '/dev/a', n2: '/dev/b', n3: '/dev/c' } },
      }),
      ['cannot-change'],
    ],
    ['ours, in use, with a host that was not chosen', inUse(specOf(4)), ['host-left-out']],
    ['ours, in use, and a host more is chosen', inUse(specOf(2)), []],
    [
      'ours, never finished, with a host that was not chosen',
      { ...inUse(specOf(4)), configuredResources: false },
      [],
    ],
  ])('%s', (_, existing, expected) => {
    expect(
      ids(checkExisting(inspection('n1', { existing: { ...bare, ...existing } }), spec, 'ours')),
    ).toEqual(expected);
  });
});

describe('hosts', () => {
  it('must be different machines with different names', () => {
    expect(ids(checkIdentity([inspection('n1'), inspection('n2')]))).toEqual([]);
    const clone = inspection('n2', { hostname: 'n1', machineId: 'id-of-n1' });
    expect(ids(checkIdentity([inspection('n1'), clone]))).toEqual(['duplicate-machine-id', 'duplicate-name']);
  });

  it.each([
    [0, []],
    [900, []],
    [3000, ['clock-skew']],
    [-60_000, ['clock-skew']],
  ])('whose clocks are %d ms apart', (ms, expected) => {
    const offsets = [
      { host: 'n1', ms: 1_000_000, uncertaintyMs: 5 },
      { host: 'n2', ms: 1_000_000 + ms, uncertaintyMs: 5 },
    ];
    expect(ids(checkClocks(offsets))).toEqual(expected);
    expect(checkClocks(offsets)[0]?.severity).toBe(
      expected.length === 0 ? 'ok' : Math.abs(ms) > 10_000 ? 'error' : 'warning',
    );
  });

  it('do not mistake a slow connection for a wrong clock', () => {
    const offsets = [
      { host: 'n1', ms: 0, uncertaintyMs: 2000 },
      { host: 'n2', ms: 2500, uncertaintyMs: 10 },
    ];
    expect(ids(checkClocks(offsets))).toEqual([]);
  });

  it.each([
    ['2.36.1', ['mount-too-old']],
    ['2.37.2', []],
  ])('need a mount that can refuse links: %s', async (version, expected) => {
    const stdout = `mount from util-linux ${version} (libmount ${version}: selinux)\n`;
    const probe = { exec: () => Promise.resolve({ code: 0, stdout, stderr: '' }) };
    expect(ids(await checkMount(probe, 'n1'))).toEqual(expected);
  });

  it('need their heartbeat addresses, the packages and a recent enough Node.js', () => {
    expect(
      ids(
        checkAddresses('n1', ['10.0.0.1', '10.0.0.2'], [{ interface: 'a', address: '10.0.0.1', prefix: 24 }]),
      ),
    ).toEqual(['address-missing']);
    const packages = {
      wanted: [],
      missing: [],
      added: [],
      unavailable: ['sbd' as const],
      cutOff: null,
      node: withoutPackages({
        good: undefined,
        rejected: [],
        isUsed: false,
        isOwn: false,
        machine: 's390x',
        canUnpack: true,
      }),
    };
    expect(ids(checkPackages(inspection('n1', { packages })))).toEqual([
      'package-unavailable',
      'node-too-old',
    ]);
  });
});

describe('a watchdog', () => {
  const chosen = { device: '/dev/watchdog' };
  it.each([
    ['there', ['/dev/watchdog'], null, 0, []],
    ['made by its driver', [], 'iTCO_wdt', 1, []],
    ['the kernel’s own', [], 'softdog', 1, ['software-watchdog']],
    ['missing', [], null, 1, ['watchdog-missing']],
    ['another one', ['/dev/watchdog1'], null, 1, ['watchdog-missing']],
  ])('may be: %s', async (_, devices, driver, code, expected) => {
    const host = new ScriptedHost('n1');
    host.answer = (argv) => (argv.includes('minime-test') ? { code } : undefined);
    const inspected = inspection('n1', { watchdogs: { devices, driver } });
    const spec = specOf(3, { fencing: { method: 'sbd-watchdog', watchdog: chosen } });
    expect(ids(await checkWatchdog(probeOf(host), inspected, spec))).toEqual(expected);
  });

  it.each([
    ['iTCO_wdt\n1\n613', undefined, 'watchdog', 'n1 has the watchdog /dev/watchdog (iTCO_wdt).'],
    ['\n\n', undefined, 'watchdog', 'n1 has the watchdog /dev/watchdog. The kernel does not say'],
    ['Software Watchdog\n1\n65535', undefined, 'software-watchdog', 'only the watchdog of its own kernel'],
    ['iamt_wdt\n120\n65535', undefined, 'watchdog-timeout-too-short', 'under 120 s'],
    ['iamt_wdt\n\n', undefined, 'watchdog-timeout-too-short', 'under 120 s'],
    ['ACPI Watchdog Action Table (WDAT)\n6\n0', 5, 'watchdog-timeout-too-short', 'under 6 s'],
    ['ACPI Watchdog Action Table (WDAT)\n6\n0', 6, 'watchdog', '(WDAT)'],
    ['sunxi-wdt\n1\n16', 17, 'watchdog-timeout-too-long', 'over 16 s'],
    ['sunxi-wdt\n1\n16', 16, 'watchdog', 'sunxi-wdt'],
  ])('that the kernel describes as %j, with a timeout of %s s', async (stdout, watchdogS, id, words) => {
    const host = new ScriptedHost('n1');
    host.answer = (argv) => (argv.includes('minime-watchdog') ? { stdout } : undefined);
    const spec = specOf(3, { fencing: { method: 'sbd-watchdog', watchdog: chosen, watchdogS } });
    expect(await checkWatchdog(probeOf(host), inspection('n1'), spec)).toMatchObject([
      { id, title: expect.stringContaining(words) },
    ]);
  });
});

describe('node ids', () => {
  it('are kept and never reused for another host', () => {
    expect(assignNodeIds(['n1', 'n2'], {})).toEqual({ n1: 1, n2: 2 });
    expect(assignNodeIds(['n1', 'n4'], { n1: 1, n2: 2, n3: 3 })).toEqual({ n1: 1, n4: 4 });
    expect(assignNodeIds(['n4', 'n2'], { n2: 7 })).toEqual({ n4: 8, n2: 7 });
  });
});
