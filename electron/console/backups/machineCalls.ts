import type { BackupSettings } from '../../../src/contract/backups/backup.ts';
import { formatMachinePlace, parseMachinePlace } from '../../../src/contract/backups/machinePlace.ts';
import { embeddedBackupMachine } from '../../../src/contract/console-api/embedded.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { fipsHostKey, isEd25519 } from '../../../src/provision/fips.ts';
import { type ClusterKeys, leaveMachine, prepareMachine } from '../../../src/provision/prepareMachine.ts';
import { mustBeUnused, mustHaveNoJobs } from '../../../src/provision/unused.ts';
import { ask, type MemberSession, onlineMembers, quorateMember } from '../clusters/ask.ts';
import { findCluster } from '../clusters/clusterRef.ts';
import { hasFipsHost } from '../clusters/fipsMode.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { SshLinks } from '../sessions/sshLink.ts';

type MachineCalls = Pick<CallHandlers, 'backups.prepareMachine' | 'backups.leaveMachine'>;

/** A repository can hold thousands of VMs. */
const surveyMs = 120_000;

interface MachineCallsOptions {
  sessions: Sessions;
  links: Pick<SshLinks, 'visit'>;
  /** The bundled `vmcl.cjs`. */
  program: () => Promise<Buffer>;
}

/**
 * The calls about machines outside the cluster that store backups. Minime itself logs in to them only here;
 * the hosts use a key that is limited to their folder.
 */
export function createMachineCalls({ sessions, links, program }: MachineCallsOptions): MachineCalls {
  /** All hosts of a cluster derive the same keys, but one in FIPS mode or of an earlier release may lack a type. */
  const keysFor = async (clusterId: string, folder: string): Promise<ClusterKeys> => {
    const cluster = findCluster(sessions.views(), clusterId);
    const keys = new Set<string>();
    for (const { session } of onlineMembers(sessions, cluster)) {
      const answer = await ask(session, 'backup.sshKey', { folder });
      for (const key of [answer.publicKey, ...(answer.otherKeys ?? [])]) keys.add(key);
      if (keys.size > 1) break;
    }
    const [publicKey, ...otherKeys] = keys;
    if (publicKey !== undefined) return { publicKey, otherKeys };
    throw new MinimeError({
      kind: 'unreachable',
      message: `No host of ${cluster.name} is connected.`,
      remedy: 'Connect to one of them, then try again.',
    });
  };
  /** Embedded hosts reach only a simulated machine, so no real one is visited for them. */
  const isEmbedded = (clusterId: string): boolean =>
    sessions.views().some(({ entry, sections }) => entry.embedded && sections.cluster?.id === clusterId);
  return {
    async 'backups.prepareMachine'({ clusterId, machine, folder, isVault }) {
      if (isEmbedded(clusterId)) {
        const { address, port = 22, user = embeddedBackupMachine.user } = machine;
        const place = formatMachinePlace({ user, machine: address, port, folder });
        const { session } = quorateMember(sessions, findCluster(sessions.views(), clusterId));
        await ask(session, 'backup.look', { folder: place, make: true, onSystemDisk: false });
        return { folder: place };
      }
      return await links.visit(machine, async ({ remote, user, hostname, port, hostKey }) => {
        const shown = hostKey.toString('base64');
        const isRefused = isEd25519(shown) && (await hasFipsHost(sessions, clusterId));
        const place = formatMachinePlace({
          user,
          machine: hostname,
          port,
          folder,
          hostKey: isRefused ? (await fipsHostKey(remote)).key : shown,
        });
        // This string is all that the hosts have to find the machine.
        if (parseMachinePlace(place) === undefined) throw unusable(user, hostname, folder);
        const keys = await keysFor(clusterId, place);
        await prepareMachine(remote, { folder, isVault, ...keys, program: await program() });
        return { folder: place };
      });
    },
    async 'backups.leaveMachine'({ clusterId, folder }) {
      const place = parseMachinePlace(folder);
      if (place === undefined) return {};
      const member = quorateMember(sessions, findCluster(sessions.views(), clusterId));
      mustHaveNoJobs(settingsOf(member), folder);
      const options = { timeoutMs: surveyMs };
      const isVault = member.session
        .view()
        .sections.backups?.repositories.some(({ vault }) => vault?.address === folder);
      if (isVault !== true)
        await mustBeUnused(folder, () => ask(member.session, 'backup.survey', { folder }, options));
      if (isEmbedded(clusterId)) return {};
      const keys = await keysFor(clusterId, folder);
      const { machine: address, port, user } = place;
      await links.visit({ address, port, user }, ({ remote }) => leaveMachine(remote, keys));
      return {};
    },
  };
}

/** The backup settings of the cluster as this host reads them. Throws `unsupported` if it cannot. */
function settingsOf({ name, session }: MemberSession): BackupSettings {
  const { settings, problems } = session.view().sections.backups ?? {};
  const isUnreadable = problems?.some(({ id }) => id === 'backup-settings-unreadable') === true;
  if (settings !== undefined && !isUnreadable) return settings;
  throw new MinimeError({
    kind: 'unsupported',
    host: name,
    message: `${name} cannot read the backup settings, so a job may still use this repository.`,
    remedy: `Look at the problems of ${name}, then try again.`,
  });
}

const unusable = (user: string, machine: string, folder: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: `${folder} on ${machine}, as ${user}, cannot be a repository.`,
    cause: 'Hosts cannot use names with quotes, backslashes or #.',
    remedy: 'Choose another folder.',
  });
