import { expect, it } from 'vitest';
import { HELD } from '../deploy/host-lock/lockCommand.ts';
import { ScriptedHost } from '../deploy/testing/scriptedHost.ts';
import type { EmbeddedCluster } from '../embedded/embeddedCluster.ts';
import type { OperationRequest, Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { CLUSTER, hostView } from '../testing/clusterViews.ts';
import { createHostPowerCalls } from './hostPowerCalls.ts';

it('a host is not rebooted if another console has begun to change it while its VMs were migrated', async () => {
  const views = ['n1', 'n2', 'n3'].map((name) => hostView(name));
  const remote = new ScriptedHost('n1');
  const lock: string[] = [];
  const vmcl = {
    async call() {
      lock.push('ben@laptop', 'Update the host program', '60');
      return {};
    },
  };
  remote.answer = (argv) =>
    argv.includes('take') && lock.length > 0 ? { code: HELD, stdout: lock.join('\n') } : undefined;
  const sessions = {
    views: () => views,
    get: () => ({ view: () => views[0], vmcl: () => vmcl, remote: () => remote }),
    connected: () => new Map([['h-n1', remote]]),
  };
  let ended = Promise.resolve();
  const findings: string[] = [];
  const operations = {
    start: (request: OperationRequest) => {
      const { signal } = new AbortController();
      ended = request.run({ signal, step: () => undefined, finding: ({ id }) => void findings.push(id) });
      return 'o1';
    },
  };
  const calls = createHostPowerCalls({
    sessions: sessions as unknown as Sessions,
    operations: operations as unknown as Operations,
    ...{ editor: 'anna@desk', embedded: {} as EmbeddedCluster },
  });
  await calls['host.power']({ clusterId: CLUSTER, node: 'n1', action: 'reboot', withVms: false });
  await expect(ended).rejects.toMatchObject({ info: { kind: 'busy', host: 'n1' } });
  expect(remote.commands.filter((command) => command.startsWith('systemctl'))).toEqual([]);
  expect(findings).toEqual(['host-left-in-maintenance']);
});

it('takes the last vote away only from hosts whose program keeps them from being reset', () => {
  const shutDown = (sparesOthers: (name: string) => true | undefined) => {
    const views = ['n1', 'n2'].map((name) => hostView(name));
    for (const { sections } of views) {
      const { cluster, system } = sections;
      cluster.members = ['n1', 'n2', 'n3'].map((name) => ({ name, nodeId: 1, online: name !== 'n3' }));
      cluster.votes = { expected: 3, total: 2, needed: 2 };
      cluster.fencing = { ...cluster.fencing, method: 'sbd-watchdog' };
      cluster.sparesOthers = sparesOthers(system.nodeName);
      sections.vms = { vms: [{ state: 'running' }] };
    }
    const get = (id) => ({ view: () => views.find(({ entry }) => entry.id === id), vmcl: () => ({}) });
    const calls = createHostPowerCalls({
      sessions: { views: () => views, get },
      operations: { start: () => 'o1' },
    });
    return calls['host.power']({ clusterId: CLUSTER, node: 'n1', action: 'shut-down', withVms: false });
  };
  expect(shutDown(() => true)).toEqual({ operationId: 'o1' });
  expect(() => shutDown((name) => name === 'n1' || undefined)).toThrow('n1 stays up');
});
