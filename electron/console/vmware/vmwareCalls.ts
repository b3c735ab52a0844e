import { fipsHostKey } from '../../../src/provision/fips.ts';
import { minuteMs } from '../../../src/util/units.ts';
import { ask, askMember } from '../clusters/ask.ts';
import { requireConfirmation } from '../clusters/clusterRef.ts';
import { hasFipsHost } from '../clusters/fipsMode.ts';
import { keeperMember } from '../clusters/keeper.ts';
import type { CallsOf } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { esxiKeys, withClusterKey, workstationKeys } from './clusterKey.ts';
import type { FoundHosts } from './foundHosts.ts';

/** For calls that wait for an ESXi host. The keeper gives up first, and says why: a guest has five minutes to shut down. */
const patient = { timeoutMs: 15 * minuteMs };

interface VmwareCallsOptions {
  sessions: Sessions;
  found: Pick<FoundHosts, 'findWorkstation' | 'get' | 'dismiss'>;
  editor: string;
}

/** The calls about VMware hosts. The console itself talks to one only to look at it, and to authorise the key of its cluster. */
export function createVmwareCalls({ sessions, found, editor: by }: VmwareCallsOptions): CallsOf<'vmware'> {
  const keeperOf = (clusterId: string) => keeperMember(sessions, clusterId).session;
  /** An attempt that fails still needs the login, to take the key out again. */
  let attempts: Promise<unknown> = Promise.resolve();
  return {
    async 'vmware.findWorkstation'(address) {
      await found.findWorkstation(address);
      return {};
    },
    async 'vmware.add'({ clusterId, foundId, host, folders }) {
      const { view, session } = found.get(foundId);
      const keeper = keeperOf(clusterId);
      const { workstation } = view;
      const kind = workstation && { workstation: { ...workstation, ...(folders && { folders }) } };
      const keys = workstation === undefined ? esxiKeys : workstationKeys;
      const setUp = async () => {
        const isRefused = view.hostKey.startsWith('ssh-ed25519 ') && (await hasFipsHost(sessions, clusterId));
        const other = isRefused ? await fipsHostKey(session.remote()) : undefined;
        const hostKey = other === undefined ? view.hostKey : `${other.type} ${other.key}`;
        return await ask(keeper, 'vmware.add', { host: { ...host, hostKey, ...kind }, by }, patient);
      };
      const attempt = ask(keeper, 'vmware.key', {}).then(({ line }) =>
        withClusterKey(session.remote(), keys, line, setUp),
      );
      attempts = Promise.allSettled([attempts, attempt]);
      await attempt;
      found.dismiss(foundId);
      return {};
    },
    async 'vmware.dismiss'({ foundId }) {
      await attempts;
      found.dismiss(foundId);
      return {};
    },
    'vmware.remove': ({ clusterId, ...host }) =>
      ask(keeperOf(clusterId), 'vmware.remove', { ...host, by }, patient),
    'vmware.probe': ({ clusterId, name }) => ask(keeperOf(clusterId), 'vmware.probe', { name }),
    'vmware.networks': ({ clusterId, networks }) => ask(keeperOf(clusterId), 'vmware.networks', { networks }),
    'vmware.move': ({ clusterId, order }) => ask(keeperOf(clusterId), 'vmware.move', { order, by }, patient),
    'vmware.protect': ({ clusterId, ...order }) =>
      ask(keeperOf(clusterId), 'vmware.protect', { ...order, by }, patient),
    'vmware.testBoard': ({ clusterId, ...board }) =>
      ask(keeperOf(clusterId), 'vmware.testBoard', board, patient),
    'vmware.toKvm': ({ clusterId, ...order }) => ask(keeperOf(clusterId), 'vmware.toKvm', { ...order, by }),
    async 'vmware.confirmOff'({ clusterId, target, confirm }) {
      requireConfirmation(confirm, target);
      return await ask(keeperOf(clusterId), 'vmware.confirmOff', { target, by }, patient);
    },
    'vmware.planStop': ({ clusterId, ...order }) =>
      ask(keeperOf(clusterId), 'vmware.planStop', { ...order, by }),
    'vmware.previewImport': ({ clusterId, node, from }) =>
      askMember(sessions, clusterId, node, 'backup.previewImport', from),
  };
}
