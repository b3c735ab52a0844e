import { describe, expect, test } from 'vitest';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { Sections } from '../../../src/contract/host-api/hostState.ts';
import {
  findCluster,
  findRememberedCluster,
  knownCluster,
  requireConfirmation,
  requireMember,
  withRemembered,
} from './clusterRef.ts';

const cluster = (id: string, members: string[], name?: string): Sections['cluster'] => ({
  engine: 'running',
  id,
  ...(name === undefined ? {} : { name }),
  quorate: true,
  members: members.map((member, index) => ({ name: member, nodeId: index + 1, online: true })),
  links: [],
  fencing: { method: 'none', agents: [], enabled: false, devices: [], watchdog: {}, history: [] },
  quorumDisks: [],
  problems: [],
});

const view = (hostId: string, nodeName: string, section?: Sections['cluster']): HostView => ({
  entry: {
    ...{ id: hostId, address: `${hostId}.example`, addedAt: 0 },
    ...(section?.id === undefined
      ? {}
      : { pinned: { clusterId: section.id, nodeName, machineId: nodeName } }),
  },
  connection: { state: 'online', since: 0 },
  lastHeardAt: 0,
  sections: {
    ...(section === undefined ? {} : { cluster: section }),
    system: {
      hostname: nodeName,
      nodeName,
      machineId: nodeName,
      distribution: { id: 'debian', version: '12', prettyName: 'Debian' },
      kernel: '6.1',
      bootedAt: 0,
      vmclVersion: '0.1.0',
      hypervisor: { kind: 'libvirt', reachable: true },
      problems: [],
    },
  },
});

describe('a cluster', () => {
  const views = [
    view('h1', 'n1', cluster('c1', ['n1', 'n2', 'n3'], 'demo')),
    view('h2', 'n2', cluster('c1', ['n1', 'n2', 'n3'])),
    view('h4', 'n1', cluster('c2', ['n1'], 'demo')),
    view('h5', 'n9'),
  ];

  test('is found by its id, including nodes that match no known host', () => {
    expect(findCluster(views, 'c1')).toEqual({
      name: 'demo',
      ref: {
        clusterId: 'c1',
        members: [
          { nodeName: 'n1', hostId: 'h1' },
          { nodeName: 'n2', hostId: 'h2' },
          { nodeName: 'n3', hostId: 'not-in-inventory:n3' },
        ],
      },
    });
    const silent: HostView = {
      ...view('h3', 'n3'),
      entry: {
        id: 'h3',
        address: 'x',
        addedAt: 0,
        lastKnown: { nodeName: 'n3', cluster: { id: 'c1', name: 'demo' } },
      },
      sections: {},
    };
    expect(findCluster([...views, silent], 'c1').ref.members).toContainEqual({
      nodeName: 'n3',
      hostId: 'h3',
    });
    expect(findCluster(views, 'c2').ref.members).toEqual([{ nodeName: 'n1', hostId: 'h4' }]);
  });

  test('is not found if no host belongs to it', () => {
    expect(() => findCluster(views, 'c3')).toThrow('No host of this cluster is known');
  });

  test('can be updated even if no host program speaks the protocol of this console', () => {
    const outdated = (hostId: string, nodeName: string): HostView => {
      const known = view(hostId, nodeName, cluster('c1', ['n1', 'n2'], 'demo'));
      return {
        ...known,
        entry: { ...known.entry, lastKnown: { nodeName, cluster: { id: 'c1', name: 'demo' } } },
        connection: { state: 'version-mismatch', since: 0, hostKey: `rsa ${hostId}` },
        sections: {},
      };
    };
    const hosts = [outdated('h1', 'n1'), outdated('h2', 'n2')];
    expect(findRememberedCluster(hosts, 'c1')).toEqual({
      name: 'demo',
      ref: {
        clusterId: 'c1',
        members: [
          { nodeName: 'n1', hostId: 'h1' },
          { nodeName: 'n2', hostId: 'h2' },
        ],
      },
    });
    expect(() => findCluster(hosts, 'c1')).toThrow('No host of this cluster is known');
    expect(() => findRememberedCluster(hosts, 'c2')).toThrow('No host of this cluster is known');
    const [first, second] = hosts.map((host) => {
      const { pinned: _, ...entry } = host.entry;
      return { ...host, entry };
    });
    if (first === undefined || second === undefined) throw new Error('there are two hosts');
    expect(() => findRememberedCluster([first, second], 'c1')).toThrow('not confirmed which hosts belong');
  });

  test('knows its members', () => {
    requireMember(findCluster(views, 'c1'), 'n3');
    expect(() => requireMember(findCluster(views, 'c1'), 'n9')).toThrow('n9 is not a host of demo.');
  });

  test('still knows a host that the others have dropped, so that its removal can be repeated', () => {
    const pinned = { clusterId: 'c1', nodeName: 'n9', machineId: 'm9' };
    const dropped = { ...view('h9', 'n9'), sections: {} };
    const left = { ...dropped, entry: { ...dropped.entry, pinned } };
    const cluster = findCluster(views, 'c1');
    const repeated = withRemembered(cluster, [...views, left], 'n9');
    expect(repeated.ref.members).toEqual([...cluster.ref.members, { nodeName: 'n9', hostId: 'h9' }]);
    expect(withRemembered(cluster, [...views, left], 'n3')).toBe(cluster);
  });

  test.each(['', 'Demo', 'demo ', 'n1'])('is not confirmed by typing %j', (typed) => {
    requireConfirmation('demo', 'demo');
    expect(() => requireConfirmation(typed, 'demo')).toThrow('does not match');
  });
});

describe('a cluster is not changed', () => {
  const n1 = view('host-1', 'n1', cluster('c1', ['n1', 'n2'], 'demo'));
  const n2 = view('host-2', 'n2', cluster('c1', ['n1', 'n2'], 'demo'));
  const unpinned = (host: HostView): HostView => {
    const { pinned: _, ...entry } = host.entry;
    return { ...host, entry };
  };
  const withSystem = (host: HostView, more: Partial<Sections['system']>): HostView => ({
    ...host,
    sections: {
      ...host.sections,
      ...(host.sections.system === undefined ? {} : { system: { ...host.sections.system, ...more } }),
    },
  });
  const impostor = withSystem(unpinned(view('test-box', 'n1', cluster('c1', ['n1', 'n2'], 'demo'))), {
    machineId: 'x',
  });
  const refusal = (views: readonly HostView[]) => {
    try {
      findCluster(views, 'c1');
    } catch (error) {
      return (error as { info: unknown }).info;
    }
    return null;
  };

  test.each([
    ['last', [n1, n2, impostor]],
    ['first', [impostor, n1, n2]],
  ])('while another host claims the name of a member, listed %s', (_, views) => {
    expect(refusal(views)).toMatchObject({
      kind: 'conflict',
      cause: expect.stringMatching(/test-box\.example.* both claim the host name n1 in demo/),
      remedy: expect.stringContaining('remove the other one from Minime'),
    });
    // The cluster shown still lists the confirmed host.
    expect(knownCluster(views, 'c1').ref.members).toContainEqual({ nodeName: 'n1', hostId: 'host-1' });
  });

  test('while a host claims a name that is not in the member list', () => {
    const stranger = unpinned(view('test-box', 'n9', cluster('c1', ['n1', 'n2', 'n9'], 'demo')));
    expect(refusal([n1, n2, stranger])).toMatchObject({
      host: 'n9',
      cause: expect.stringContaining('test-box.example claims to be n9 in demo, but host-1.example does not'),
    });
  });

  test('while a member is not the machine that was confirmed', () => {
    expect(refusal([withSystem(n1, { machineId: 'other' }), n2])).toMatchObject({
      cause: expect.stringContaining('host-1.example is not the host that was confirmed'),
      details: expect.stringContaining('Its machine ID was n1, and is now other.'),
    });
    const shown = (hostKey: string): HostView => ({
      ...n1,
      entry: { ...n1.entry, pinned: { clusterId: 'c1', nodeName: 'n1', machineId: 'n1', hostKey: 'rsa A' } },
      connection: { ...n1.connection, hostKey },
    });
    expect(refusal([shown('rsa B'), n2])).toMatchObject({ details: expect.stringContaining('SSH host key') });
    expect(refusal([shown('rsa A'), n2])).toBeNull();
    expect(refusal([shown('ed25519 C'), n2])).toBeNull();
  });

  test('while a member lacks the cluster key', () => {
    const proof = { by: 'n2', genuine: false };
    const tested = { ...n1, connection: { ...n1.connection, proof } };
    expect(refusal([unpinned(tested), n2])).toMatchObject({
      host: 'n1',
      cause: expect.stringContaining("does not have the cluster's key"),
    });
    // Its key file may be damaged, but its host key still identifies the machine.
    expect(refusal([tested, n2])).toBeNull();
  });

  test('before its hosts have been deployed or confirmed at this console', () => {
    expect(refusal([unpinned(n1), unpinned(n2)])).toMatchObject({
      cause: 'Confirm that n1 and n2 belong to demo.',
    });
  });

  test('but counts one machine with two addresses as one member', () => {
    const connection = { ...n1.connection, hostKey: 'rsa A' };
    const again = unpinned({ ...n1, entry: { ...n1.entry, id: 'host-1b' }, connection });
    expect(refusal([{ ...n1, connection }, again, n2])).toBeNull();
  });

  test('because of a host that was removed while it was unreachable', () => {
    const removed: HostView = {
      ...view('host-3', 'n3'),
      sections: {},
      connection: { state: 'failed', since: 0 },
      entry: {
        ...{ id: 'host-3', address: 'x', addedAt: 0 },
        lastKnown: { nodeName: 'n3', cluster: { id: 'c1', name: 'demo' } },
      },
    };
    expect(findCluster([n1, n2, removed], 'c1').ref.members.map(({ nodeName }) => nodeName)).toEqual([
      'n1',
      'n2',
    ]);
  });
});
