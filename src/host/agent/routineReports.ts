import type { Pause } from '../../contract/cluster/pause.ts';
import { titleWithHost } from '../../health/problems/titles.ts';
import { lastDue } from '../backup/schedule/schedule.ts';
import { notifyInBackground, sendPing } from '../cluster/notify/send.ts';
import { readChannels } from '../cluster/notify/settings.ts';
import { readPause } from '../cluster/run-files/pause.ts';
import type { Host } from '../host.ts';
import { BackupGaps } from './backupGaps.ts';
import { backupSummary } from './backupSummary.ts';
import { EndedProblems } from './endedProblems.ts';
import { type Judged, readHealth } from './health/readHealth.ts';
import { pausedHosts } from './pauseAlarms.ts';

const askMs = 45_000;
/** A date follows. The document says that the summary of that day was sent. */
const summaryPrefix = 'summary-';

/**
 * What the cluster sends although nothing has happened: a ping while all is well, and the daily summary of backups. The first
 * member sends both. If its agent is dead, the pings stop, as they should.
 */
export class RoutineReports {
  readonly #host: Host;
  readonly #self: string;
  readonly #gaps: BackupGaps;
  readonly #ended: EndedProblems;
  #lastTrouble: string | undefined;

  constructor(host: Host, self: string) {
    this.#host = host;
    this.#self = self;
    this.#ended = new EndedProblems(host);
    this.#gaps = new BackupGaps(host);
  }

  async look(): Promise<void> {
    const host = this.#host;
    const pause = await readPause(host);
    if (pause !== undefined) return await this.#lookInPause(pause);
    const state = await host.engine.state();
    if (!state.quorate || state.members.find(({ online }) => online)?.name !== this.#self) return;
    const { ping, summaryAt, editedAt = 0 } = await readChannels(host);
    const summary = summaryAt === undefined ? undefined : await unsentSummary(host, summaryAt, editedAt);
    const isWatchDue = await this.#gaps.isDue();
    const hasWords = await this.#ended.isDue();
    if (ping === undefined && summary === undefined && !isWatchDue && !hasWords) return;
    const judged = await this.#judge(summary !== undefined);
    if (summary !== undefined) await sendSummary(host, summary, judged);
    if (isWatchDue) await this.#gaps.look(judged);
    await this.#ended.look(judged);
    if (ping !== undefined) await this.#ping(ping.url, judged);
  }

  /** The other reports need the engine to note that they were sent. An overdue pause is an error like any. */
  async #lookInPause(pause: Pause): Promise<void> {
    const [first] = await pausedHosts(this.#host, pause);
    const { ping } = await readChannels(this.#host);
    if (first === this.#self && ping !== undefined) await this.#ping(ping.url, await this.#judge(false));
  }

  #judge(withRoom: boolean): Promise<Judged> {
    const host = this.#host;
    return readHealth(host, {
      read: (sections) =>
        host.peers.call(this.#self, 'host.status', { sections: [...sections] }, { timeoutMs: askMs }),
      askMs,
      withRoom,
    });
  }

  async #ping(url: string, judged: Judged): Promise<void> {
    const host = this.#host;
    const [trouble] = judged.problems.filter(({ severity }) => severity === 'error').map(titleWithHost);
    if (trouble === undefined) await sendPing(host, url);
    else if (trouble !== this.#lastTrouble) host.log.warn({ trouble }, 'withholding the ping');
    this.#lastTrouble = trouble;
  }
}

/** The document of the summary that is due, unless it was sent. One that was missed is caught up. */
async function unsentSummary(host: Host, time: string, editedAt: number): Promise<string | undefined> {
  const due = new Date(lastDue({ days: [1, 2, 3, 4, 5, 6, 7], times: [time] }, host.clock.now()));
  if (due.getTime() < editedAt) return undefined;
  const name = `${summaryPrefix}${due.getFullYear()}-${due.getMonth() + 1}-${due.getDate()}`;
  return (await host.engine.documents(summaryPrefix)).has(name) ? undefined : name;
}

async function sendSummary(host: Host, name: string, judged: Judged): Promise<void> {
  const { engine, clock } = host;
  // Only one host can create it, even if two take themselves for the first member.
  if (!(await engine.createDocument(name, 'sent'))) return;
  notifyInBackground(host, backupSummary(judged, clock.now()));
  for (const earlier of (await engine.documents(summaryPrefix)).keys())
    if (earlier !== name) await engine.removeDocument(earlier);
}
