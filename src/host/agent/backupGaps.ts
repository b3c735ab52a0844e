import { createHash } from 'node:crypto';
import { problemId } from '../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../contract/finding.ts';
import { troublesOf } from '../../health/judge.ts';
import { minuteMs } from '../../util/units.ts';
import { readBackupSettings } from '../backup/schedule/settings.ts';
import { backupsFailingMessage } from '../cluster/notify/message.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { readChannels } from '../cluster/notify/settings.ts';
import type { Host } from '../host.ts';
import type { Judged } from './health/readHealth.ts';

/** No single host can see these, so none has notified of them. */
const gapIds: readonly Finding['id'][] = [
  'backup-job-lost-vms',
  'backup-job-idle',
  'backup-vms-passed-over',
  'backup-vms-in-no-job',
  'backup-vms-foreign',
];

const everyMs = 10 * minuteMs;
/** A hash of the problem follows. The document says that admins were notified of it. */
const prefix = 'gap-';

const documentOf = (gap: Finding): string =>
  `${prefix}${createHash('sha256')
    .update(`${problemId(gap)} ${gap.severity} ${gap.title}`)
    .digest('hex')
    .slice(0, 16)}`;

/** Notifies admins once of VMs that the jobs miss. A gap must last from one look to the next: the admin may be at work. */
export class BackupGaps {
  readonly #host: Host;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #before: ReadonlyMap<string, Finding> = new Map();

  constructor(host: Host) {
    this.#host = host;
  }

  async isDue(): Promise<boolean> {
    if (this.#host.clock.elapsed() - this.#lookedAt < everyMs) return false;
    const { email, webhook } = await readChannels(this.#host);
    return Boolean(email ?? webhook) && (await readBackupSettings(this.#host)).settings.jobs.length > 0;
  }

  async look(judged: Judged): Promise<void> {
    const { engine, clock } = this.#host;
    this.#lookedAt = clock.elapsed();
    const before = this.#before;
    const now = new Map(
      troublesOf(judged)
        .filter(({ id }) => gapIds.includes(id))
        .map((gap) => [documentOf(gap), gap]),
    );
    this.#before = now;
    const told = await engine.documents(prefix);
    for (const [name, gap] of now) {
      if (!before.has(name) || told.has(name)) continue;
      notifyInBackground(
        this.#host,
        backupsFailingMessage(`${gap.title}.`, [gap.cause ?? [], gap.remedy ?? []].flat()),
      );
      await engine.createDocument(name, 'told');
    }
    // While a host is silent, a gap may only be out of sight.
    if (judged.reports.some((report) => 'error' in report)) return;
    for (const name of told.keys()) if (!now.has(name)) await engine.removeDocument(name);
  }
}
