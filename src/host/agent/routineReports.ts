import { hostDocuments } from '../../contract/cluster/documents.ts';
import { concernsOf } from '../backup/schedule/problems.ts';
import { lastDue } from '../backup/schedule/schedule.ts';
import type { Host } from '../host.ts';
import { notifyInBackground, sendPing } from '../notify/send.ts';
import { readChannels } from '../notify/settings.ts';
import type { EngineState } from '../ports/clusterEngine.ts';
import { alarmedHosts } from '../recovery/alarm.ts';
import { readStandbyProblems } from '../run-files/vmwareStatus.ts';
import { vmwareSettings } from '../vmware/hosts/settings.ts';
import { backupSummary, type HostBackups } from './backupSummary.ts';

const askTimeoutMs = 10_000;
/** A date follows. The document says that the summary of that day was sent. */
const summaryPrefix = 'summary-';

/**
 * What the cluster sends although nothing has happened: a ping while all is well, and the daily summary of backups. The first
 * member sends both. If its agent is dead, the pings stop, as they should.
 */
export class RoutineReports {
  readonly #host: Host;
  readonly #self: string;
  #lastTrouble: string | undefined;

  constructor(host: Host, self: string) {
    this.#host = host;
    this.#self = self;
  }

  async look(): Promise<void> {
    const host = this.#host;
    const state = await host.engine.state();
    if (!state.quorate || state.members.find(({ online }) => online)?.name !== this.#self) return;
    const { ping, summaryAt, editedAt = 0 } = await readChannels(host);
    const summary = summaryAt === undefined ? undefined : await unsentSummary(host, summaryAt, editedAt);
    if (ping === undefined && summary === undefined) return;
    const backups = await askForBackups(host, state);
    if (summary !== undefined) await sendSummary(host, summary, backups);
    if (ping === undefined) return;
    const trouble = (await troubleOf(host, backups)) ?? (await vmwareTroubleOf(host));
    if (trouble === undefined) await sendPing(host, ping.url);
    else if (trouble !== this.#lastTrouble) host.log.warn({ trouble }, 'withholding the ping');
    this.#lastTrouble = trouble;
  }
}

const askForBackups = ({ peers, log }: Host, { members }: EngineState): Promise<HostBackups[]> =>
  Promise.all(
    members.map(async ({ name: host, online }): Promise<HostBackups> => {
      if (!online) return { host };
      try {
        return { host, ...(await peers.call(host, 'backup.status', {}, { timeoutMs: askTimeoutMs })) };
      } catch (error) {
        log.warn({ error, other: host }, 'cannot ask a host about its backups');
        return { host };
      }
    }),
  );

/** Why not all is well. Undefined if it is. A host in maintenance may be off. */
async function troubleOf({ engine }: Host, backups: readonly HostBackups[]): Promise<string | undefined> {
  const alarms = await alarmedHosts({ engine });
  const maintained = await engine.documents(hostDocuments.maintenance(''));
  for (const { host, status } of backups) {
    if (status === undefined && !maintained.has(hostDocuments.maintenance(host)))
      return `${host} does not report`;
    if (alarms.has(host)) return `VMs of ${host} are down`;
    const lacking = status?.vms.find((vm) =>
      concernsOf(vm).some((concern) => concern === 'missing' || concern === 'damaged'),
    );
    if (lacking !== undefined) return `${lacking.name} has no good recent backup`;
  }
  return undefined;
}

async function vmwareTroubleOf(host: Host): Promise<string | undefined> {
  const [{ hosts }, alarms, [noKeeper]] = await Promise.all([
    vmwareSettings.read(host.engine),
    alarmedHosts(host),
    readStandbyProblems(host),
  ]);
  const alarmed = hosts.find(({ name }) => alarms.has(name));
  return noKeeper?.title ?? (alarmed && `${alarmed.name} does not answer, or VMs of it are down`);
}

/** The document of the summary that is due, unless it was sent. One that was missed is caught up. */
async function unsentSummary(host: Host, time: string, editedAt: number): Promise<string | undefined> {
  const due = new Date(lastDue({ days: [1, 2, 3, 4, 5, 6, 7], times: [time] }, host.clock.now()));
  if (due.getTime() < editedAt) return undefined;
  const name = `${summaryPrefix}${due.getFullYear()}-${due.getMonth() + 1}-${due.getDate()}`;
  return (await host.engine.documents(summaryPrefix)).has(name) ? undefined : name;
}

async function sendSummary(host: Host, name: string, backups: readonly HostBackups[]): Promise<void> {
  const { engine, clock } = host;
  // Only one host can create it, even if two take themselves for the first member.
  if (!(await engine.createDocument(name, 'sent'))) return;
  notifyInBackground(host, backupSummary(backups, clock.now()));
  for (const earlier of (await engine.documents(summaryPrefix)).keys())
    if (earlier !== name) await engine.removeDocument(earlier);
}
