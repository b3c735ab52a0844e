import type { EventKind } from '../../../contract/cluster/events.ts';
import type { Finding } from '../../../contract/finding.ts';
import { readJournal } from '../../cluster/history/journal.ts';
import { noteOutage } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';

export const linesOf = ({ cause, remedy }: Finding): string[] => [cause ?? [], remedy ?? []].flat();

/** Keeps one open event in the history for each of these problems of this host. */
export class Outages {
  readonly #host: Host;
  readonly #topic: { kind: EventKind; host: string };
  /** Their subjects. An earlier agent, or one before a boot, may have left events open. */
  #open: Set<string> | undefined;

  constructor(host: Host, kind: EventKind, self: string) {
    this.#host = host;
    this.#topic = { kind, host: self };
  }

  /** Resolves with the problems that have begun, and with the subjects of those that have ended. */
  async reconcile(problems: readonly Finding[]): Promise<{ begun: Finding[]; ended: string[] }> {
    const open = this.#open ?? (await this.#leftOpen());
    this.#open = new Set(problems.map(({ subject = '' }) => subject));
    const begun = problems.filter(({ subject = '' }) => !open.has(subject));
    const ended = [...open].filter((subject) => !this.#open?.has(subject));
    const event = { ...this.#topic, severity: 'error' as const };
    for (const { subject = '', title, cause = '' } of begun)
      await noteOutage(this.#host, { ...event, subject, text: `${title}.`, details: [cause] });
    for (const subject of ended)
      await noteOutage(this.#host, { ...event, subject, text: '' }, { over: true });
    return { begun, ended };
  }

  async #leftOpen(): Promise<Set<string>> {
    const { events } = await readJournal(this.#host).catch(() => ({ events: [] }));
    const { kind, host } = this.#topic;
    const open = events.filter((one) => one.kind === kind && one.host === host && one.until === undefined);
    return new Set(open.map(({ subject = '' }) => subject));
  }
}
