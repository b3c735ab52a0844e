import { MinimeError } from '../../../src/contract/errors.ts';
import { type CallsOf } from '../dispatch.ts';
import type { EventHub } from '../events.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { loadHistory } from '../inventory/loadHistory.ts';
import type { OperationContext, Operations } from '../operations/operations.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { SshLinks } from '../sessions/sshLink.ts';
import type { Members } from './members.ts';

export interface HostCallsOptions {
  inventory: Inventory;
  sessions: Sessions;
  operations: Operations;
  events: EventHub;
  members: Members;
  links: Pick<SshLinks, 'forgetSecrets'>;
}

type HostCalls = Omit<CallsOf<'hosts'>, 'hosts.glance' | 'hosts.places'>;

/** The calls about individual hosts. */
export function createHostCalls(options: HostCallsOptions): HostCalls {
  const { inventory, sessions, operations, events, members, links } = options;
  return {
    async 'hosts.add'(address) {
      const entry = await inventory.add(address);
      const session = sessions.open(entry);
      events.emit('host.added', session.view());
      session.connect();
      return { hostId: entry.id };
    },
    async 'hosts.remove'({ hostId }) {
      const { entry } = sessions.get(hostId).view();
      if (entry.embedded === true) throw partOfEmbedded(entry.address);
      await inventory.remove(hostId);
      sessions.close(hostId);
      events.emit('host.removed', { hostId });
      await links.forgetSecrets(entry);
      return {};
    },
    'hosts.connect'({ hostId }) {
      sessions.get(hostId).connect();
      return {};
    },
    'hosts.disconnect'({ hostId }) {
      sessions.get(hostId).disconnect();
      return {};
    },
    async 'hosts.confirmMembers'(confirmed) {
      await members.confirm(confirmed.members);
      return {};
    },
    'hosts.loadHistory': async (question) => ({ samples: await loadHistory(sessions, question) }),
    'hosts.selfTest': ({ hostId, action }) =>
      sessions.get(hostId).vmcl().call(`selfTest.${action}`, {}, { timeoutMs: 90_000 }),
    'hosts.restrainUpdaters': ({ hostId, updaters }) =>
      sessions.get(hostId).vmcl().call('updaters.restrain', { updaters }, { timeoutMs: 90_000 }),
    'hosts.sync'({ hostId }) {
      const session = sessions.get(hostId);
      const { address } = session.view().entry;
      session.vmcl(); // Throws now if the host is not connected, before an operation is started.
      return {
        operationId: operations.start({
          kind: 'sync',
          title: `Sync the definitions of ${address}`,
          changes: [],
          run: (operation) => sync(session, address, operation),
        }),
      };
    },
  };
}

function partOfEmbedded(host: string): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    host,
    message: `${host} is part of the embedded cluster.`,
    remedy: 'Remove the embedded cluster as a whole.',
  });
}

async function sync(session: HostSession, host: string, operation: OperationContext): Promise<void> {
  const id = 'sync';
  operation.step(id, { host, title: 'Copy definitions to the quorum disk', state: 'running' });
  try {
    const report = await session
      .vmcl()
      .call('sync', {}, { signal: operation.signal, onProgress: (detail) => operation.step(id, { detail }) });
    for (const problem of report.problems) operation.finding(problem);
    operation.step(id, {
      state: report.written + report.removed === 0 ? 'unchanged' : 'done',
      detail: `${report.written} written, ${report.unchanged} unchanged, ${report.removed} removed`,
    });
  } catch (error) {
    operation.step(id, { state: operation.signal.aborted ? 'cancelled' : 'failed' });
    throw error;
  }
}
