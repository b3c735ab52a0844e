import type { Logger } from 'pino';
import { type ErrorInfo, toErrorInfo } from '../../../src/contract/errors.ts';
import * as deployment from '../deploy/index.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { Sessions } from '../sessions/sessions.ts';

interface WizardCallsOptions {
  sessions: Sessions;
  logger: Logger;
  /** The admin at this console. */
  editor: string;
  /** Throws if one of these hosts cannot be deployed to. */
  requireDeployable: (hostIds: readonly string[]) => void;
}

/** What the deployment wizard asks hosts before there is a plan. */
export const createWizardCalls = ({
  sessions,
  logger,
  editor,
  requireDeployable,
}: WizardCallsOptions): Pick<
  CallHandlers,
  'deploy.facts' | 'deploy.findCables' | 'deploy.fenceAgent' | 'deploy.installFenceAgent'
> => ({
  async 'deploy.facts'({ hostIds }) {
    const errors: ErrorInfo[] = [];
    const answers = await Promise.all(
      hostIds.map(async (hostId) => {
        try {
          requireDeployable([hostId]);
          const remote = sessions.get(hostId).remote();
          const [facts, storage] = await Promise.all([
            deployment.hostFacts(hostId, remote),
            deployment.hostStorage(hostId, remote),
          ]);
          return [{ facts, storage }];
        } catch (thrown) {
          errors.push(toErrorInfo(thrown));
          return [];
        }
      }),
    );
    const answered = answers.flat();
    return {
      hosts: answered.map(({ facts }) => facts),
      sharedFolders: await deployment.commonFolders(answered.map(({ storage }) => storage)),
      errors,
    };
  },
  async 'deploy.findCables'({ ports }) {
    const hostIds = [...new Set(ports.map(({ hostId }) => hostId))];
    requireDeployable(hostIds);
    const ends = hostIds.flatMap((hostId) => {
      const remote = sessions.get(hostId).remote();
      const node = { name: remote.label, hostId, remote };
      return ports.filter((one) => one.hostId === hostId).map(({ port }) => ({ node, port }));
    });
    const found = await deployment.findCables(ends, new AbortController().signal);
    return { cables: found.map((cable) => cable.map(({ node, port }) => ({ hostId: node.hostId, port }))) };
  },
  'deploy.fenceAgent': ({ hostId, agent }) => deployment.fenceAgentForm(sessions.get(hostId).remote(), agent),
  async 'deploy.installFenceAgent'({ hostIds, agent }) {
    requireDeployable(hostIds);
    // Never aborted: an installation that has begun must not be interrupted, and the wizard only shows its
    // outcome.
    const { signal } = new AbortController();
    const tell = (about: object) => logger.info({ agent, ...about }, 'installing a fence agent');
    const reporter = { step: (id: string, patch: object) => tell({ id, ...patch }), finding: tell };
    const request = { hosts: sessions.connected(), changes: hostIds, signal, by: editor };
    await deployment.whileLocked({ ...request, work: `Install ${agent}` }, async (locked) => {
      const nodes = hostIds.map((hostId) => {
        const remote = locked.hosts.get(hostId) ?? sessions.get(hostId).remote();
        return { name: remote.label, hostId, remote };
      });
      await deployment.installFenceAgent(nodes, agent, { reporter, signal: locked.signal });
    });
    return {};
  },
});
