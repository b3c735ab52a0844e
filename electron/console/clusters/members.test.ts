import { pino } from 'pino';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ResponseError } from 'vscode-jsonrpc';
import type { HostEntry } from '../../../src/contract/console-api/inventory.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { createEventHub } from '../events.ts';
import { createInventory, type InventoryFile } from '../inventory/inventory.ts';
import { createSessions } from '../sessions/sessions.ts';
import { CLUSTER, clusterSection, hostView } from '../testing/clusterViews.ts';
import { manualClock } from '../testing/manualClock.ts';
import { type ScriptedLink, scriptedLink } from '../testing/scriptedLink.ts';
import { scriptedVmcl } from '../testing/scriptedVmcl.ts';
import { findCluster } from './clusterRef.ts';
import { createMembers } from './members.ts';

/**
 * Hosts that are in the inventory but were never confirmed. `keys` holds the key with which each signs its
 * proofs.
 */
async function setUp(keys: Record<string, string | null>) {
  const logger = pino({ level: 'silent' });
  const events = createEventHub(true);
  const clock = manualClock();
  const links = new Map<string, ScriptedLink>();
  const names = Object.keys(keys);
  const cluster = clusterSection(Object.fromEntries(names.map((name) => [name, true])));
  const views = names.map((name) => hostView(name, [], { sections: { cluster } }));
  const hosts = views.map((view): HostEntry => {
    const { pinned: _, ...entry } = view.entry;
    return entry;
  });
  const written: InventoryFile[] = [];
  const file = { write: async (content: InventoryFile) => void written.push(content) };
  const inventory = createInventory({ format: 1, hosts }, { file, clock });
  const sessions = createSessions({
    openLink: ({ address }) => {
      const link = scriptedLink(address);
      links.set(address, link);
      return link;
    },
    ...{ consoleVersion: '0.1.0', events, clock, logger },
  });
  const members = createMembers({ inventory, sessions, events, logger });
  onTestFinished(() => {
    members.dispose();
    sessions.dispose();
  });
  const challenges: string[] = [];
  for (const [index, [name, key]] of Object.entries(keys).entries()) {
    const vmcl = scriptedVmcl({ sections: views[index]?.sections ?? {} });
    vmcl.connection.onRequest('member.prove', ({ nonce }: { nonce: string }) => {
      challenges.push(name);
      if (key === null)
        return new ResponseError(1, 'x', { kind: 'unreachable', message: 'There is no key.' });
      return { proof: `${key} ${name} ${nonce}` };
    });
    vmcl.connection.onRequest('member.check', (asked: { node: string; nonce: string; proof: string }) => ({
      genuine: asked.proof === `${key} ${asked.node} ${asked.nonce}`,
    }));
    for (const entry of hosts.slice(index, index + 1)) sessions.open(entry);
    const link = links.get(`${name}.example`);
    if (link === undefined) throw new Error('no link');
    link.serve = () => vmcl.remote;
    link.set({ state: 'connected', privilege: 'root', hostKey: `ssh-ed25519 ${name}` });
  }
  const identity = (name: string) => ({
    hostId: `h-${name}`,
    identity: { clusterId: CLUSTER, nodeName: name, machineId: name, hostKey: `ssh-ed25519 ${name}` },
  });
  const proofs = () => sessions.views().map(({ connection }) => connection.proof?.genuine);
  return { members, sessions, links, written, identity, proofs, challenges };
}

describe('members of a cluster that this console did not deploy', () => {
  test('prove their membership to each other, are confirmed once and are remembered', async () => {
    const { members, sessions, written, identity, proofs, challenges } = await setUp({ n1: 'k', n2: 'k' });
    await vi.waitFor(() => expect(proofs()).toEqual([true, true]));
    expect(challenges.toSorted()).toEqual(['n1', 'n2']);
    expect(() => findCluster(sessions.views(), CLUSTER)).toThrow('not confirmed which hosts belong to demo');

    await members.confirm([identity('n1'), identity('n2')]);
    expect(findCluster(sessions.views(), CLUSTER).ref.members).toHaveLength(2);
    expect(written.at(-1)?.hosts.map(({ pinned }) => pinned?.nodeName)).toEqual(['n1', 'n2']);

    await members.forget(['h-n1']);
    expect(() => findCluster(sessions.views(), CLUSTER)).toThrow('not confirmed');
  });

  test.each([
    ['another key', 'guess'],
    ['no key', null],
  ])('cannot be confirmed with %s', async (_, key) => {
    const { members, identity, proofs } = await setUp({ n1: 'k', n2: 'k', n3: key });
    await vi.waitFor(() => expect(proofs()).toEqual([true, true, false]));
    await expect(members.confirm([identity('n3')])).rejects.toMatchObject({
      info: { kind: 'conflict', message: 'n3.example cannot be confirmed.' },
    });
  });

  test('are not confirmed if they differ from what the admin saw', async () => {
    const { members, identity, proofs } = await setUp({ n1: 'k', n2: 'k' });
    await vi.waitFor(() => expect(proofs()).toEqual([true, true]));
    const { hostId, identity: seen } = identity('n1');
    await expect(
      members.confirm([{ hostId, identity: { ...seen, machineId: 'before' } }]),
    ).rejects.toMatchObject({ info: { kind: 'conflict' } });
  });

  test('can be confirmed without proof if no other member is connected', async () => {
    const { members, sessions, identity } = await setUp({ n1: 'k' });
    await vi.waitFor(() => expect(sessions.views()[0]?.sections.cluster).toBeDefined());
    await members.confirm([identity('n1')]);
    expect(findCluster(sessions.views(), CLUSTER).ref.members).toHaveLength(1);
  });

  /** n1 and n2, whose files say that they belong to the cluster. */
  async function withFiles() {
    const site = await setUp({ n1: 'k', n2: 'k' });
    await vi.waitFor(() => expect(site.proofs()).toEqual([true, true]));
    const hostConfig = (nodeName: string) => ({
      ...{ format: 1, clusterId: CLUSTER, clusterName: 'demo', nodeName, quorumDisks: [] },
      fencing: { method: 'sbd-disk', devices: [] },
    });
    const bare = new Set<string>();
    for (const [address, link] of site.links) {
      const name = address.replace('.example', '');
      link.readFile = (path) => {
        if (path !== hostPaths.hostConfig) return Promise.resolve(Buffer.from(`${name}\n`));
        return Promise.resolve(bare.has(name) ? null : Buffer.from(JSON.stringify(hostConfig(name))));
      };
    }
    return { ...site, bare, pins: () => site.sessions.views().map(({ entry }) => entry.pinned) };
  }

  test('are remembered once this console deploys to them', async () => {
    const { members, identity, pins } = await withFiles();
    // n2 turned out to be a different node than the admin selected.
    const hosts = [
      { hostId: 'h-n1', nodeName: 'n1' },
      { hostId: 'h-n2', nodeName: 'n5' },
    ];
    await members.keepDeployed(hosts, () => Promise.resolve());
    expect(pins()).toEqual([identity('n1').identity, undefined]);
  });

  test('are not confirmed by a deployment that failed before it made them members', async () => {
    const { members, identity, bare, pins } = await withFiles();
    bare.add('n1');
    const hosts = ['n1', 'n2'].map((nodeName) => ({ hostId: `h-${nodeName}`, nodeName }));
    const deployment = members.keepDeployed(hosts, async () => {
      bare.delete('n1');
      await Promise.reject(new Error('n2 is in another cluster.'));
    });
    await expect(deployment).rejects.toThrow('n2 is in another cluster.');
    expect(pins()).toEqual([identity('n1').identity, undefined]);
  });
});
