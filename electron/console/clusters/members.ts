import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { MemberIdentity } from '../../../src/contract/console-api/inventory.ts';
import { identityOf, isConfirmed } from '../../../src/contract/console-api/membership.ts';
import { membershipDoubts } from '../../../src/contract/console-api/membershipDoubts.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { hostConfigSchema } from '../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { EventHub } from '../events.ts';
import type { Inventory } from '../inventory/inventory.ts';
import type { Sessions } from '../sessions/sessions.ts';

const ANSWER_MS = 10_000;

/**
 * Which machines are the members of each cluster. Known from this console's own deployments and from the
 * admin.
 */
export interface Members {
  /**
   * Stores these identities, which the admin has seen and confirmed. Rejects with `conflict` if one has
   * changed since it was shown, or is disputed.
   */
  confirm(members: readonly { hostId: string; identity: MemberIdentity }[]): Promise<void>;
  /**
   * Stores the identities of the hosts after a deployment. If it failed, only of those that it has made
   * members: otherwise an impostor would be confirmed by the very deployment that refused it. The admin later
   * confirms hosts that are unreachable now.
   */
  keepDeployed<T>(
    hosts: readonly { hostId: string; nodeName: string }[],
    deploy: () => Promise<T>,
  ): Promise<T>;
  /** Forgets hosts that were removed from their cluster. */
  forget(hostIds: readonly string[]): Promise<void>;
  /** The same for hosts that others outlive. One that is dead would go on claiming its name by its last report. */
  dismiss(hostIds: readonly string[]): Promise<void>;
  dispose(): void;
}

export function createMembers(options: {
  inventory: Inventory;
  sessions: Sessions;
  events: EventHub;
  logger: Logger;
}): Members {
  const { inventory, sessions, events, logger } = options;
  const keep = async (identities: ReadonlyMap<string, MemberIdentity | null>): Promise<void> => {
    for (const entry of await inventory.pin(identities)) sessions.setEntry(entry);
  };
  const identitiesOf = async (hosts: readonly { hostId: string; nodeName: string }[]) => {
    const identities = new Map<string, MemberIdentity>();
    await Promise.all(
      hosts.map(async ({ hostId, nodeName }) => {
        try {
          const identity = await deployedIdentity(sessions, hostId);
          if (identity?.nodeName === nodeName) identities.set(hostId, identity);
        } catch (error) {
          logger.warn({ hostId, err: error }, 'a host could not be asked which machine it is');
        }
      }),
    );
    return identities;
  };
  return {
    async confirm(members) {
      const views = sessions.views();
      for (const { hostId, identity } of members) {
        const view = views.find(({ entry }) => entry.id === hostId);
        if (view === undefined || !isDeepStrictEqual(identityOf(view), identity)) throw identityChanged(view);
        const dispute = membershipDoubts(views, identity.clusterId).find(
          ({ confirmable, hostIds }) => !confirmable && hostIds.includes(hostId),
        );
        if (dispute !== undefined) throw disputed(view, dispute.finding);
      }
      await keep(new Map(members.map(({ hostId, identity }) => [hostId, identity])));
    },
    async keepDeployed(hosts, deploy) {
      const before = await identitiesOf(hosts);
      let isDone = false;
      try {
        const result = await deploy();
        isDone = true;
        return result;
      } finally {
        const now = [...(await identitiesOf(hosts))];
        const deployed = now.filter(
          ([hostId, identity]) => isDone || !isDeepStrictEqual(before.get(hostId), identity),
        );
        await keep(new Map(deployed)).catch((error: unknown) => {
          // The work on the hosts is done, so this is no failure: the admin will be asked to confirm them
          // instead.
          logger.warn({ err: error }, 'which machines were deployed was not kept');
        });
      }
    },
    forget: (hostIds) => keep(new Map(hostIds.map((hostId) => [hostId, null]))),
    async dismiss(hostIds) {
      await keep(new Map(hostIds.map((hostId) => [hostId, null])));
      for (const hostId of hostIds.filter((id) => sessions.has(id) && !sessions.connected().has(id))) {
        const { entry, connection } = sessions.get(hostId).view();
        const lastKnown = { nodeName: inventory.find(hostId)?.lastKnown?.nodeName ?? entry.address };
        await inventory.remember(hostId, lastKnown);
        sessions.close(hostId);
        events.emit('host.removed', { hostId });
        const session = sessions.open({ ...entry, lastKnown });
        events.emit('host.added', session.view());
        if (connection.state !== 'disconnected') session.connect();
      }
    },
    dispose: challengeMembers({ sessions, events, logger }),
  };
}

/** Null if the host has no cluster or is embedded. */
async function deployedIdentity(sessions: Sessions, hostId: string): Promise<MemberIdentity | null> {
  const session = sessions.get(hostId);
  const { entry, connection } = session.view();
  if (entry.embedded === true) return null;
  const remote = session.remote();
  const [config, machineId] = await Promise.all([
    remote.readFile(hostPaths.hostConfig),
    remote.readFile('/etc/machine-id'),
  ]);
  if (config === null || machineId === null) return null;
  const { clusterId, nodeName } = hostConfigSchema.parse(JSON.parse(config.toString('utf8')));
  const { hostKey } = connection;
  return { clusterId, nodeName, machineId: machineId.toString('utf8').trim(), hostKey };
}

/**
 * Makes each unconfirmed host prove to another member that it holds the cluster key, once per connection.
 * Confirmed hosts are recognised by their host keys, which costs nothing.
 */
function challengeMembers({
  sessions,
  events,
  logger,
}: {
  sessions: Sessions;
  events: EventHub;
  logger: Logger;
}): () => void {
  const asked = new Set<string>();

  /** The first member that is able to check the proof decides. */
  const challenge = async (view: HostView, identity: MemberIdentity, checkers: HostView[]): Promise<void> => {
    const { id } = view.entry;
    asked.add(id);
    for (const checker of checkers) {
      try {
        const by = checker.sections.system?.nodeName ?? checker.entry.address;
        const genuine = await holdsKey(sessions, { hostId: id, identity, checkerId: checker.entry.id });
        if (genuine !== null && sessions.has(id)) sessions.get(id).setProof({ by, genuine });
        break;
      } catch (error) {
        logger.info({ hostId: id, reason: toErrorInfo(error).message }, 'membership could not be checked');
      }
    }
    asked.delete(id);
  };

  return events.onEvent((event) => {
    const matters =
      event.name === 'host.connection'
        ? event.data.connection.state === 'online'
        : event.name === 'host.section' && ['system', 'cluster'].includes(event.data.section);
    if (!matters) return;
    const online = sessions.views().filter(({ connection }) => connection.state === 'online');
    for (const view of online) {
      const identity = identityOf(view);
      if (identity === null || isConfirmed(view) || view.entry.readOnly === true) continue;
      if (view.connection.proof !== undefined || asked.has(view.entry.id)) continue;
      const checkers = online
        .filter((other) => other !== view && identityOf(other)?.clusterId === identity.clusterId)
        .sort((a, b) => Number(isConfirmed(b)) - Number(isConfirmed(a)));
      if (checkers.length > 0) void challenge(view, identity, checkers);
    }
  });
}

/** Null if the connection to the host ended. Rejects if the checking member fails. */
async function holdsKey(
  sessions: Sessions,
  { hostId, identity, checkerId }: { hostId: string; identity: MemberIdentity; checkerId: string },
): Promise<boolean | null> {
  const nonce = randomBytes(32).toString('hex');
  const options = { timeoutMs: ANSWER_MS };
  let proof: string;
  try {
    ({ proof } = await sessions.get(hostId).vmcl().call('member.prove', { nonce }, options));
  } catch {
    // A host that is online but fails to prove it, for whatever reason or by not answering, counts as having
    // no key.
    const isThere = sessions.has(hostId) && sessions.get(hostId).view().connection.state === 'online';
    return isThere ? false : null;
  }
  const checker = sessions.get(checkerId).vmcl();
  return (await checker.call('member.check', { node: identity.nodeName, nonce, proof }, options)).genuine;
}

function identityChanged(view: HostView | undefined): MinimeError {
  const host = view?.entry.address;
  return new MinimeError({
    kind: 'conflict',
    host,
    message: `Nothing was confirmed, because ${host ?? 'a host'} reports something else now than what was shown.`,
    remedy: 'Look at what it reports now, then confirm it again.',
  });
}

function disputed({ entry }: HostView, { title, remedy }: { title: string; remedy?: string | undefined }) {
  return new MinimeError({
    kind: 'conflict',
    host: entry.address,
    message: `${entry.address} cannot be confirmed.`,
    cause: `${title}.`,
    remedy,
  });
}
