import { minuteMs } from '../../../src/util/units.ts';
import { keysForHosts, newSheetKey, typedSheetKey } from '../../../src/vault/keys.ts';
import { recoverySheetOf } from '../../../src/vault/sheet.ts';
import { type Clock } from '../clock.ts';
import { ask, type MemberSession, memberSession, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
import { type CallsOf } from '../dispatch.ts';
import { type HostSession } from '../sessions/hostSession.ts';
import { type Sessions } from '../sessions/sessions.ts';
import { VaultWatcher } from './vaultWatcher.ts';

/** A vault may have thousands of seals, which a new host reads once. */
const openingMs = 30 * minuteMs;

export function createVaultCalls({
  sessions,
  watcher,
  clock,
  editor: by,
}: {
  sessions: Sessions;
  watcher: VaultWatcher;
  clock: Clock;
  editor: string;
}): CallsOf<'vault'> {
  const members = (clusterId: string): MemberSession[] =>
    onlineMembers(sessions, findCluster(sessions.views(), clusterId));
  const leader = (clusterId: string): HostSession =>
    quorateMember(sessions, findCluster(sessions.views(), clusterId)).session;
  // Hosts that miss this call check for themselves within a minute.
  const wake = (clusterId: string): Promise<unknown> =>
    Promise.allSettled(members(clusterId).map(({ session }) => ask(session, 'backup.due', {})));
  return {
    'vault.newSheet'({ address, facts, key = newSheetKey() }) {
      return { key, text: recoverySheetOf(address, key, facts) };
    },

    async 'vault.set'({ clusterId, node, sheetKey, ...wanted }) {
      const session = node === undefined ? leader(clusterId) : memberSession(sessions, clusterId, node);
      // By the clock of this computer: a host that could choose the time would get the keys of the future.
      const keys =
        sheetKey === undefined ? undefined : await keysForHosts(typedSheetKey(sheetKey), clock.now());
      const plan = await ask(session, 'vault.set', { ...wanted, keys, by }, { timeoutMs: openingMs });
      if (wanted.save) await wake(clusterId);
      return plan;
    },

    async 'vault.remove'({ clusterId, name }) {
      await ask(leader(clusterId), 'vault.remove', { name, by });
      await watcher.remove({ clusterId, name });
      await wake(clusterId);
      return {};
    },

    async 'vault.disks'({ clusterId }) {
      const found = await Promise.all(
        members(clusterId).map(async ({ name: host, session }) =>
          (await ask(session, 'vault.disks', {})).disks.map((disk) => ({ ...disk, host })),
        ),
      );
      return { disks: found.flat() };
    },

    'vault.watch': (watch) => watcher.set(watch).then(() => ({})),
    'vault.unwatch': (vault) => watcher.remove(vault).then(() => ({})),
  };
}
