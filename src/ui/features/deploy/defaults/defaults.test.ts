import { describe, expect, it } from 'vitest';
import type { FenceAgent } from '../../../../contract/deployment/deployment.ts';
import { deployedSpec } from '../../../testing/fixtures/changes.ts';
import { facts, sharedFolders, threeFacts } from '../../../testing/fixtures/facts.ts';
import { memberProblems } from '../cluster/memberProblems.ts';
import { emptyDraft, touch } from '../draft/draft.ts';
import { toSpec } from '../draft/toSpec.ts';
import { perHostParameters } from './agentParameters.ts';
import { commonDevices, quorumDiskCandidates } from './devices.ts';
import { commonNetworks, networkOf } from './networks.ts';
import { proposeMember } from './newMember.ts';
import { commonFenceAgents, furtherFenceAgents, withDefaults, withSharedFolders } from './withDefaults.ts';

const draft = { ...emptyDraft(), hostIds: ['kvm1', 'kvm2', 'kvm3'] };
const input = {
  facts: threeFacts(),
  sharedFolders: sharedFolders(),
  consoleAddresses: [],
  takenNames: [],
};

describe('networks', () => {
  it.each([
    ['10.1.2.3', 24, '10.1.2.0/24'],
    ['10.1.2.3', 8, '10.0.0.0/8'],
    ['192.168.7.200', 26, '192.168.7.192/26'],
    ['fd00:1::5', 64, 'fd00:1:0:0:0:0:0:0/64'],
    ['fd00:1:2:3:4::5', 56, 'fd00:1:2:0:0:0:0:0/56'],
    ['127.0.0.1', 8, null],
    ['169.254.3.1', 16, null],
    ['fe80::1', 64, null],
    ['::1', 128, null],
    ['10.0.0.1', 32, null],
    ['300.0.0.1', 24, null],
  ])('%s/%d is in %s', (address, prefix, network) => expect(networkOf(address, prefix)).toBe(network));

  it('finds the networks that all hosts share, without their private bridges', () =>
    expect(commonNetworks(threeFacts(), []).map(({ network }) => network)).toEqual([
      '10.10.0.0/24',
      '10.77.1.0/24',
      '10.77.2.0/24',
    ]));

  it('puts the network of the console last', () =>
    expect(commonNetworks(threeFacts(), ['10.10.0.12']).map((common) => common.interface)).toEqual([
      'hb1',
      'hb2',
      'mgmt0',
    ]));

  it('leaves out a network that one host is not on', () => {
    const lonely = facts(3, { addresses: [{ interface: 'x', address: '10.77.1.13', prefix: 24 }] });
    expect(commonNetworks([facts(1), facts(2), lonely], []).map(({ network }) => network)).toEqual([
      '10.77.1.0/24',
    ]);
  });

  it('uses IPv6 if there is no common IPv4 network', () => {
    const six = (number: number) =>
      facts(number, { addresses: [{ interface: 'eth0', address: `fd00::${number}`, prefix: 64 }] });
    expect(commonNetworks([six(1), six(2)], [])[0]?.addresses).toEqual({ kvm1: 'fd00::1', kvm2: 'fd00::2' });
  });
});

describe('devices', () => {
  it('names a device by a persistent path that all hosts have', () => {
    const common = commonDevices(threeFacts());
    expect(common.map(({ path }) => path)).toContain('/dev/disk/by-id/lun-qd-kvm2');
    expect(common.map(({ path }) => path)).not.toContain('/dev/disk/by-id/ata-local-1');
  });

  it('treats a device as in use if one host sees data on it', () => {
    const other = facts(2);
    other.blockDevices[1] = {
      path: '/dev/sdc',
      size: 1,
      aliases: ['/dev/disk/by-id/lun-qd-kvm1'],
      content: 'xfs',
    };
    const device = commonDevices([facts(1), other]).find(({ path }) => path.endsWith('lun-qd-kvm1'));
    expect(device?.content).toBe('xfs');
  });

  it('never offers a device that holds data as a quorum disk', () =>
    expect(quorumDiskCandidates(commonDevices(threeFacts())).map(({ path }) => path)).toEqual([
      '/dev/disk/by-id/lun-qd-kvm1',
      '/dev/disk/by-id/lun-qd-kvm2',
      '/dev/disk/by-id/lun-qd-kvm3',
    ]));
});

describe('the wizard’s defaults', () => {
  it('fill in everything that the hosts suggest', () => {
    const filled = withDefaults(draft, input);
    expect(filled.nodeNames).toEqual({ kvm1: 'kvm1', kvm2: 'kvm2', kvm3: 'kvm3' });
    expect(filled.links).toHaveLength(3);
    expect(filled.quorumDisks).toBe('device');
    expect(filled.quorumDevices.kvm2).toBe('/dev/disk/by-id/lun-qd-kvm2');
    expect(filled.sharedFolders).toEqual(['/srv/vms']);
    expect(filled.fencing).toBe('sbd-disk');
    expect(filled.poisonPillDisks).toEqual(['/dev/disk/by-id/lun-sbd']);
    expect(filled.watchdog).toBe('/dev/watchdog');
  });

  it('keep what the admin has changed', () => {
    const own = touch(
      { ...draft, links: [], clusterName: 'mine', quorumDisks: 'image' },
      'links',
      'quorumDisks',
    );
    const filled = withDefaults(own, { ...input, takenNames: ['other'] });
    expect(filled.links).toEqual([]);
    expect(filled.quorumDisks).toBe('image');
    expect(filled.sharedFolders).toEqual(['/srv/vms']);
  });

  it('name a host that was added later without renaming the others', () => {
    const own = touch({ ...draft, nodeNames: { kvm1: 'alpha' } }, 'nodeNames');
    expect(withDefaults(own, input).nodeNames).toEqual({ kvm1: 'alpha', kvm2: 'kvm2', kvm3: 'kvm3' });
  });

  it('distinguish two hosts with the same name', () => {
    const twins = [facts(1, { hostname: 'kvm.a.example' }), facts(2, { hostname: 'kvm.b.example' })];
    const filled = withDefaults({ ...draft, hostIds: ['kvm1', 'kvm2'] }, { ...input, facts: twins });
    expect(filled.nodeNames).toEqual({ kvm1: 'kvm', kvm2: 'kvm-2' });
  });

  it('use image files if there are not enough devices', () => {
    const bare = threeFacts().map((host) => ({ ...host, blockDevices: [] }));
    const filled = withDefaults(draft, { ...input, facts: bare });
    expect([filled.quorumDisks, filled.imageFolder]).toEqual(['image', '/srv/vms']);
    expect(filled.fencing).toBe('sbd-watchdog');
  });

  it.each([
    [3, undefined, 'sbd-watchdog'],
    [2, { hostId: 'pi', address: '10.0.0.9' }, 'sbd-watchdog'],
    [2, undefined, 'manual'],
  ])('let %i hosts share nothing, with the witness %j', (count, witness, method) => {
    const bare = threeFacts().map((host) => ({ ...host, blockDevices: [] }));
    const filled = withDefaults(
      { ...draft, witness, hostIds: draft.hostIds.slice(0, count) },
      { ...input, facts: bare, sharedFolders: [] },
    );
    const { spec } = toSpec(filled, null);
    expect(spec).toMatchObject({ sharedFolders: [], quorumDisks: { kind: 'copies' }, fencing: { method } });
    expect(spec.witness).toEqual(witness);
  });

  it('give up the poison-pill disk with the last shared folder, also after a witness was chosen', () => {
    const two = withDefaults({ ...draft, hostIds: draft.hostIds.slice(0, 2) }, input);
    expect(two.fencing).toBe('sbd-disk');
    const witness = { hostId: 'pi', address: '10.0.0.9' };
    const changed = withSharedFolders(touch({ ...two, witness }, 'fencing'), [], input.facts.slice(0, 2));
    expect(changed).toMatchObject({ fencing: 'sbd-watchdog', witness });
  });

  it('keep the name and the witness of a cluster that is repaired', () => {
    const deployed = { clusterName: 'shop', witness: { hostId: 'pi', address: '10.0.0.9' } };
    expect(withDefaults(draft, { ...input, deployed })).toMatchObject(deployed);
  });

  it('never propose a watchdog alone for two hosts', () => {
    const two = threeFacts()
      .slice(0, 2)
      .map((host) => ({ ...host, blockDevices: [] }));
    const filled = withDefaults({ ...draft, hostIds: ['kvm1', 'kvm2'] }, { ...input, facts: two });
    expect(filled.fencing).toBe('sbd-disk');
  });

  it('use all shared folders that hold VMs, else the best one, else leave the field empty', () => {
    const folder = (path: string, vms: number) => ({ path, vms: { kvm1: vms }, pools: [] });
    const taken = (...folders: ReturnType<typeof folder>[]) =>
      withDefaults(draft, { ...input, sharedFolders: folders }).sharedFolders;
    expect(taken(folder('/a', 2), folder('/b', 1), folder('/c', 0))).toEqual(['/a', '/b']);
    expect(taken(folder('/b', 0), folder('/c', 0))).toEqual(['/b']);
    expect(taken()).toEqual(['']);
  });

  it('count on a watchdog whose driver can be loaded, but use it as the only fencing method only if it is hardware', () => {
    const made = (driver: string) =>
      withDefaults(draft, {
        ...input,
        facts: threeFacts().map((host, index) => ({
          ...{ ...host, blockDevices: [] },
          ...(index === 1 ? { watchdogs: [], watchdogDriver: driver } : {}),
        })),
      });
    expect(made('iTCO_wdt')).toMatchObject({ fencing: 'sbd-watchdog', watchdog: '/dev/watchdog' });
    expect(made('softdog')).toMatchObject({ fencing: 'sbd-disk', watchdog: '/dev/watchdog' });
  });

  it('find an unused cluster name', () =>
    expect(withDefaults(draft, { ...input, takenNames: ['cluster1', 'cluster2'] }).clusterName).toBe(
      'cluster3',
    ));

  it('offer agents that all hosts have, and those that can be installed', () => {
    const hosts = [facts(1), facts(2, { fenceAgents: ['fence_virsh'] })];
    expect(commonFenceAgents(hosts)).toEqual(['fence_virsh']);
    expect(furtherFenceAgents(hosts)).toContain('fence_ipmilan');
    expect(furtherFenceAgents(hosts)).not.toContain('fence_virsh');
    expect(furtherFenceAgents([facts(1, { fenceAgents: [] })])).toContain('fence_ipmilan');
  });
});

describe('a host that joins a cluster', () => {
  const joining = facts(4, { hostname: 'kvm4.example.net' });
  const devices = Object.fromEntries(
    ['kvm1', 'kvm2'].map((name) => [name, `/dev/disk/by-id/lun-qd-${name}`]),
  );
  const onDevices = deployedSpec(2, { quorumDisks: { kind: 'device', devices } });

  it('gets its addresses on the links of the cluster', () => {
    expect(proposeMember(deployedSpec(3), joining, [])).toEqual({
      nodeName: 'kvm4',
      linkAddresses: ['10.77.1.14', '10.77.2.14'],
      quorumDiskDevice: null,
    });
  });

  it('gets a free device if the other hosts keep their quorum disks on devices', () => {
    expect(proposeMember(onDevices, joining, ['kvm2']).quorumDiskDevice).toBe('/dev/disk/by-id/lun-qd-kvm3');
  });

  it('gets the device of the host whose name it takes', () => {
    expect(proposeMember(onDevices, facts(2), ['kvm2']).quorumDiskDevice).toBe(devices['kvm2']);
  });

  it('cannot take the name of another host, and needs an address on each link', () => {
    const problems = memberProblems(
      { nodeName: 'KVM1', linkAddresses: ['10.77.1.14', ''], quorumDiskDevice: '' },
      ['kvm1'],
    );
    expect(Object.keys(problems).sort()).toEqual(['link:1', 'nodeName', 'quorumDiskDevice']);
  });
});

describe('parameters of a fence agent', () => {
  const agent = (...parameters: [string, boolean][]): FenceAgent => ({
    name: 'fence_x',
    description: '',
    parameters: parameters.map(([name, required]) => ({
      name,
      required,
      description: '',
      secret: false,
      type: 'string',
    })),
  });

  it.each([
    ['a power switch', agent(['ip', true], ['plug', true]), ['plug']],
    ['a management board', agent(['ip', true], ['plug', false]), ['ip']],
    ['an agent of one device', agent(['port', false]), ['port']],
  ])('of %s differ per host by their nature', (_what, known, names) =>
    expect(perHostParameters(known)).toEqual(names),
  );
});
