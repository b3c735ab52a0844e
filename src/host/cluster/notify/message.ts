import {
  causeText,
  durationOf,
  type FailoverRecord,
  shutDownCleanly,
  summaryOf,
} from '../../../contract/cluster/failover.ts';
import type { NotificationKind, WebhookBody } from '../../../contract/cluster/notifications.ts';
import { printable } from '../../../contract/printable.ts';
import { lossInWords } from '../../../contract/vm/replicas.ts';
import { minuteMs } from '../../../util/units.ts';
import { firstOf } from '../../../util/words.ts';

/** A notification, independent of the channel that it is sent on. */
export interface Message {
  kind: NotificationKind;
  /** One sentence. */
  title: string;
  lines: string[];
  /** Set if it ends an alarm of the same kind. The history then shows no error. */
  isAllClear?: true;
  record?: FailoverRecord;
  /** What the outbox keeps of `record`. */
  failover?: WebhookBody['failover'];
}

const listed = (hosts: readonly string[]): string =>
  hosts.length < 2 ? (hosts[0] ?? '') : `${hosts.slice(0, -1).join(', ')} and ${hosts.at(-1)}`;

const vms = (count: number): string => `${count} ${count === 1 ? 'VM' : 'VMs'}`;

/** A longer list would make the message unreadable. */
const mostVms = 30;

export function begunMessage(record: FailoverRecord): Message {
  const owner = record.owners.at(-1)?.host ?? '';
  const continued = record.owners.length > 1;
  const failed = listed(record.failed);
  const { total } = summaryOf(record).counts;
  const isPlanned = record.failed.every((host) => record.fencing[host] === shutDownCleanly);
  return {
    kind: continued ? 'failover-continued' : 'failover-begun',
    title: continued
      ? `${owner} continues the failover of ${failed}.`
      : record.drill === undefined
        ? `${failed} ${isPlanned ? 'shut down' : 'failed'}: ${owner} takes over.`
        : `Fire drill: ${owner} takes over ${failed}.`,
    lines: [`${vms(total)} to be started elsewhere.`, ...fencingLines(record)],
    record,
  };
}

export function endedMessage(record: FailoverRecord): Message {
  const { total, running, down, refused } = summaryOf(record).counts;
  const lost = down + refused;
  const isUnsure = record.findings.some(({ id }) => id === 'run-record-unusable');
  const allRun = isUnsure ? 'it is not known whether all its VMs run' : 'all its VMs are running';
  return {
    kind: 'failover-ended',
    title: `The failover of ${listed(record.failed)} has ended: ${
      lost === 0 ? allRun : `${lost} of ${vms(total)} ${lost === 1 ? 'is' : 'are'} down`
    }.`,
    lines: [
      `${running} of ${vms(total)} running.`,
      ...fencingLines(record),
      ...downtimeLines(record),
      ...outdatedLines(record),
      ...lossLines(record),
      ...leftLines(record),
      ...placeLines(record),
    ],
    record,
  };
}

function downtimeLines(record: FailoverRecord): string[] {
  const total = durationOf(summaryOf(record));
  const hasRestarted = record.vms.some(({ outcome }) => outcome === 'running');
  if (record.times.lastSeen === undefined || total === null || !hasRestarted) return [];
  const span = lossInWords(total / 1000);
  return [`The restarted VMs were down for up to ${span} since the last sign of life, plus their boot.`];
}

function placeLines({ vms: all }: FailoverRecord): string[] {
  const running = all.filter(({ outcome }) => outcome === 'running');
  return [...new Set(running.flatMap(({ host }) => host ?? []))].map((host) => {
    const names = running.filter((vm) => vm.host === host).map(({ name }) => name);
    return `Now on ${host}: ${firstOf(names, mostVms)}.`;
  });
}

const lossLines = ({ vms: all }: FailoverRecord): string[] =>
  all.flatMap(({ name, attempts }) =>
    attempts.flatMap(({ lostS, fromBackup }) =>
      lostS === undefined
        ? []
        : `${name} continues from its ${fromBackup ? 'backup' : 'replica'}, and has lost up to ${lossInWords(lostS)}.`,
    ),
  );

/** VMs may have started as they were some time before the failure. */
const outdatedLines = ({ findings }: FailoverRecord): string[] =>
  findings
    .filter(({ id }) => id === 'definitions-outdated')
    .map(({ title, remedy = '' }) => `${title} ${remedy}`.trim());

/** `running` has the UUIDs of VMs that were seen running after the record was written. */
function leftLines({ vms: all }: FailoverRecord, running?: ReadonlySet<string>): string[] {
  const left = all.filter(
    ({ uuid, outcome }) => (outcome === 'stays-down' || outcome === 'refused') && running?.has(uuid) !== true,
  );
  return [
    ...left.slice(0, mostVms).map((vm) => `${vm.name} is down. ${causeText(vm)}`.trim()),
    ...(left.length > mostVms ? [`and ${left.length - mostVms} more.`] : []),
    ...(left.some(({ nextTry }) => nextTry !== undefined)
      ? ['Minime keeps trying to start them, and notifies you when all are running.']
      : []),
  ];
}

export const staysDownMessage = (record: FailoverRecord): Message => {
  const { down, refused } = summaryOf(record).counts;
  return {
    kind: 'vms-down',
    title: `${vms(down + refused)} of ${listed(record.failed)} could not be started.`,
    lines: leftLines(record),
    record,
  };
};

export const runAgainMessage = (record: FailoverRecord, running?: ReadonlySet<string>): Message => ({
  kind: 'vms-run-again',
  title: `All VMs of ${listed(record.failed)} that should be running are running again.`,
  lines: [...downtimeLines(record), ...lossLines(record), ...leftLines(record, running)],
  record,
});

/** Takes the place of `allRun` if the VMs `names` were reported as down, and are no longer waited for. */
export const leftOffMessage = (
  hosts: readonly string[],
  names: readonly string[],
  allRun: Message,
): Message => ({
  ...allRun,
  kind: 'vms-left-off',
  title: `Minime has no more VMs of ${listed(hosts)} to restart. It does not see ${firstOf(names, 3)} running.`,
  lines: [
    `These VMs may have been left off, restored or removed: ${firstOf(names, mostVms)}. Start those that should run.`,
    ...allRun.lines,
  ],
});

/** `wasUp`: the host has not just booted, so its alarm was about a pause, its quorum, engine or quorum disk. */
export function backMessage(host: string, hasRunRecord: boolean, wasUp: boolean): Message {
  const back = `${wasUp ? `High availability on ${host}` : host} is back`;
  return {
    kind: hasRunRecord ? 'vms-run-again' : 'vms-left-off',
    title: hasRunRecord
      ? `${back}, and its VMs are running.`
      : `${back}, but it is not known which of its VMs should run.`,
    lines: hasRunRecord ? [] : ['Its quorum disk has no run record. Start those that should run.'],
  };
}

const fencingLines = ({ fencing, seen }: FailoverRecord): string[] =>
  Object.entries(fencing).map(([host, how]) => `Fencing of ${host}: ${how}. ${seen?.[host] ?? ''}`.trim());

export const waitsMessage = (
  title: string,
  cause: string | undefined,
  remedy: string | undefined,
): Message => ({
  kind: 'failover-waits',
  title,
  lines: [cause, remedy].filter((line) => line !== undefined),
});

export const fencingFailedMessage = (host: string): Message => ({
  kind: 'fencing-failed',
  title: `${host} could not be fenced: its VMs stay down.`,
  lines: [
    `${host} is not responding, and nothing proves that it is off. Started elsewhere as well, its VMs would destroy their disks.`,
    `Check the fencing. If you are sure that ${host} is off, confirm it.`,
  ],
});

export const pausedMessage = (title: string, lines: string[]): Message => ({
  kind: 'vms-paused',
  title,
  lines,
});

export const systemDiskMessage = (title: string, lines: string[]): Message => ({
  kind: 'system-disk',
  title,
  lines,
});

export const backupsFailingMessage = (title: string, lines: string[]): Message => ({
  kind: 'backups-failing',
  title,
  lines,
});

export const olderPointsDamagedMessage = (vm: string, repository: string, problems: string[]): Message => ({
  kind: 'backups-failing',
  title: `${vm} has a damaged restore point in ${repository}.`,
  lines: [
    ...problems,
    'It is not the latest one. Check the disks of the repository, and delete the damaged point.',
  ],
});

export const backupWarningsMessage = (vm: string, lines: string[]): Message => ({
  kind: 'backups-failing',
  title: `The backup of ${vm} needs your attention.`,
  lines,
});

export const backupsGoodMessage = (host: string): Message => ({
  kind: 'backups-good-again',
  title: `All VMs on ${host} are backed up again.`,
  lines: [],
});

export const backupSummaryMessage = (title: string, lines: string[]): Message => ({
  kind: 'backup-summary',
  title,
  lines,
});

export const testMessage = (host: string): Message => ({
  kind: 'test',
  title: `Test: ${host} can reach you.`,
  lines: ['Nothing has happened. An admin requested this message.'],
});

/** A message that has waited must not pass for news. */
export function withDelay(message: Message, at: number, now: number): Message {
  const minutes = Math.floor((now - at) / minuteMs);
  if (minutes < 2) return message;
  const ago = minutes < 120 ? `${minutes} minutes` : `${Math.floor(minutes / 60)} hours`;
  const time = new Date(at).toISOString().slice(0, 16).replace('T', ' ');
  return { ...message, lines: [`Delayed: this happened ${ago} ago, at ${time} UTC.`, ...message.lines] };
}

export interface Sender {
  host: string;
  cluster: { id: string; name: string };
  at: number;
}

export const mailOf = (
  { title, lines }: Message,
  { host, cluster, at }: Sender,
): { subject: string; text: string } => ({
  subject: `[${cluster.name}] ${title}`,
  text: [title, '', ...lines, '', `${host}, ${new Date(at).toISOString()}`, ''].join('\n'),
});

const chatEscapes: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

/**
 * A name must not call a whole channel, or become a link that hides its target. Slack has both in angle brackets.
 * Mattermost also has `@channel` and Markdown's `[label](target)`, which a space without width breaks up.
 */
export const chatLine = (line: string): string =>
  printable(line.replace(/[\r\n]+/g, ' '))
    .replace(/[&<>]/g, (character) => chatEscapes[character] ?? character)
    .replace(/(?<![a-z\d])@|@(?=channel|all|here|everyone)|\](?=[(:])/gi, '$&\u200b');

export const webhookOf = (
  { kind, title, lines, record, failover = record && summaryOf(record) }: Message,
  { host, cluster, at }: Sender,
): WebhookBody => ({
  format: 1,
  text: [`[${cluster.name}] ${title}`, ...lines].map(chatLine).join('\n'),
  kind,
  cluster,
  host,
  at: Math.floor(at),
  ...(failover === undefined ? {} : { failover }),
});

/** Adds the VMs that are missing to a message about their hosts. */
export function withMissingVms(message: Message, vms: readonly { name: string; host: string }[]): Message {
  if (vms.length === 0) return message;
  const names = firstOf(
    vms.map(({ name, host }) => `${name} (${host})`),
    100,
  );
  return { ...message, lines: [...message.lines, `Not seen running: ${names}.`] };
}
