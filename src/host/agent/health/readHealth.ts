import { noBackups } from '../../../contract/backups/backup.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { type HostStatus, type SectionName, sectionNames } from '../../../contract/host-api/hostState.ts';
import { type HostReport, judge, type SiteHealth, stateOf } from '../../../health/judge.ts';
import { backupProblems } from '../../backup/schedule/problems.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';
import { planFailures } from './planFailures.ts';

/** All that problems come from, but for the history, which is the same on all hosts, and the load. */
const judgedSections = sectionNames.filter((name) => name !== 'history' && name !== 'load');

/** A host that is no member is most likely off. */
const absentMs = 3000;

export interface HealthOptions {
  /** Reads sections of this host. */
  read: (sections: readonly SectionName[]) => Promise<HostStatus>;
  /** How long another host may take. */
  askMs?: number;
  /** Also plans the failure of each host, which takes longest and gives only a warning. */
  withRoom?: boolean;
}

export interface Judged extends SiteHealth {
  self: string;
  /** Of this host. */
  status: HostStatus;
  reports: HostReport[];
}

/** Asks all hosts, and judges the site as a console does. */
export async function readHealth(
  host: Host,
  { read, askMs = 20_000, withRoom = true }: HealthOptions,
): Promise<Judged> {
  const [self, config] = await Promise.all([nodeNameOf(host), configIfGood(host)]);
  // The section `cluster` says why the engine does not answer.
  const { members } = await host.engine.state().catch(() => ({ members: [] }));
  const names =
    config === undefined
      ? []
      : [...Object.keys(config.dispatch?.hosts ?? {}), ...members.map(({ name }) => name)];
  const others = [...new Set(names)].filter((name) => name !== self);
  const sections: SectionName[] =
    withRoom && others.length > 0 ? [...judgedSections, 'load'] : judgedSections;
  const limitOf = (name: string): number =>
    members.some((one) => one.name === name && one.online) ? askMs : Math.min(askMs, absentMs);
  const [status, ...answers] = await Promise.all([
    read([...sections, 'history']),
    ...others.map((name) => ask(host, name, sections, limitOf(name))),
  ]);
  const reports = [{ host: self, status }, ...answers].sort((a, b) => (a.host < b.host ? -1 : 1));
  const state = stateOf(reports, config && { id: config.clusterId, name: config.clusterName });
  const readiness = withRoom ? await planFailures(host, state, reports) : {};
  return { ...judge({ ...state, readiness }), self, status, reports };
}

async function ask(
  host: Host,
  name: string,
  sections: SectionName[],
  timeoutMs: number,
): Promise<HostReport> {
  try {
    const status = await host.peers
      .call(name, 'host.status', { sections }, { timeoutMs })
      .catch((error: unknown) => {
        if (toErrorInfo(error).kind !== 'unsupported') throw error;
        return askEarlierRelease(host, name, timeoutMs);
      });
    return { host: name, status };
  } catch (error) {
    return { host: name, error: toErrorInfo(error) };
  }
}

/** Up to 0.3.0, a host tells others only about its backups. */
async function askEarlierRelease(
  { peers, clock }: Host,
  host: string,
  timeoutMs: number,
): Promise<HostStatus> {
  const { status } = await peers.call(host, 'backup.status', {}, { timeoutMs });
  const partly: Finding = {
    id: 'host-not-judged',
    severity: status === undefined ? 'error' : 'warning',
    title: `${host} has an older host program, so other hosts know only some of its problems`,
    remedy: 'Update the host program from the console.',
  };
  const backups = status && {
    ...status,
    revision: 0,
    settings: noBackups,
    tasks: [],
    problems: backupProblems(host, status.vms, status.repositories),
  };
  return { at: clock.now(), sections: { backups }, errors: [partly] };
}
