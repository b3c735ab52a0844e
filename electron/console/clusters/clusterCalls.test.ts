import pino from 'pino';
import { expect, it } from 'vitest';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { ScriptedHost } from '../deploy/testing/scriptedHost.ts';
import type { OperationRequest, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { CLUSTER, hostView } from '../testing/clusterViews.ts';
import { createClusterCalls } from './clusterCalls.ts';
import type { Members } from './members.ts';

/** Removes the cluster of n1, n2 and n3 from the hosts in the inventory. Returns those that are then forgotten. */
async function removeFrom(inventory: readonly HostView[], asked: unknown[] = []): Promise<string[]> {
  const viewOf = (id: string) => inventory.find(({ entry }) => entry.id === id);
  const remotes = inventory.map(({ entry }) => {
    const host = new ScriptedHost(entry.address);
    host.files.set('/etc/os-release', { content: Buffer.from('ID=debian\n'), mode: '0644' });
    return [entry.id, host] as const;
  });
  const sessions = {
    views: () => inventory,
    has: (id: string) => viewOf(id) !== undefined,
    get: (id: string) => ({
      view: () => viewOf(id),
      vmcl: () => ({ call: async (name: string, params: unknown) => asked.push([id, name, params]) }),
    }),
    connected: () => new Map(remotes),
    refreshIfThere: () => undefined,
  };
  const forgotten: string[] = [];
  let removal = Promise.resolve();
  const operation = {
    signal: new AbortController().signal,
    step: () => undefined,
    finding: () => undefined,
  };
  const operations = {
    start: (request: OperationRequest) => {
      removal = request.run(operation);
      return 'o1';
    },
  };
  const members = { forget: async (ids: readonly string[]) => void forgotten.push(...ids) };
  const calls = createClusterCalls({
    sessions: sessions as unknown as Sessions,
    members: members as unknown as Members,
    operations: operations as unknown as Operations,
    ...{ editor: 'anna@desk', logger: pino({ level: 'silent' }), embedded: () => null, version: '1' },
    hostResources: async () => ({ version: '1', files: [] }),
  });
  await calls['deploy.removeCluster']({ clusterId: CLUSTER, confirm: 'demo' });
  await removal;
  return forgotten;
}

it('a cluster can be removed although the console does not have all its hosts, which stay known until all are done', async () => {
  expect(await removeFrom([hostView('n1'), hostView('n2')])).toEqual([]);
});

it('a cluster can be removed again once the last host is back', async () => {
  const clean = (name: string): HostView => ({ ...hostView(name, [], { state: 'bare' }), sections: {} });
  expect(await removeFrom([clean('n1'), hostView('n2'), clean('n3')])).toEqual(['h-n1', 'h-n2', 'h-n3']);
});

it('the keeper takes key and account from the ESXi hosts of a cluster that is removed', async () => {
  const known = { name: 'e1', address: 'e1', sshPort: 22, apiPort: 443, hostKey: '' };
  const vmware = { settings: { home: 'n2', hosts: [known], networks: {} }, moves: [], problems: [] };
  const kept = { ...vmware, keeper: { hosts: [], progress: {} } };
  const asked: unknown[] = [];
  await removeFrom(
    [hostView('n1', [], { sections: { vmware } }), hostView('n2', [], { sections: { vmware: kept } })],
    asked,
  );
  expect(asked).toEqual([['h-n2', 'vmware.remove', { name: 'e1', by: 'anna@desk' }]]);
});
