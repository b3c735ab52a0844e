import { type FailoverRecord, type FailoverVm, summaryOf } from '../../../../contract/cluster/failover.ts';
import { refusalText, staysDownText } from '../../../../contract/cluster/planText.ts';
import { titleWithHost } from '../../../../health/problems/titles.ts';
import { formatDuration } from '../../../components/format.ts';
import type { ExportFile } from '../../../components/lists/download.ts';
import { countsText, titleOf } from '../failoverWords.ts';
import { texts as historyTexts } from '../texts.ts';
import { fileName } from './exports.ts';
import { recordVms } from './recordVms.ts';
import { stepsOf, totalMs } from './steps.ts';
import { texts } from './texts.ts';

const words = texts.report;

/** The head of a table. */
const headOf = (columns: readonly string[]): string[] => [
  `| ${columns.join(' | ')} |`,
  `|${'---|'.repeat(columns.length)}`,
];

export function reportFile(record: FailoverRecord, clusterName: string): ExportFile {
  return { name: fileName(record, 'md'), type: 'text/markdown', text: reportText(record, clusterName) };
}

/** The whole record as Markdown, for a ticket or an email. Times are in UTC. */
export function reportText(record: FailoverRecord, clusterName: string): string {
  const total = totalMs(record);
  const counts = countsText(summaryOf(record).counts);
  return [
    `# ${titleOf(record)}`,
    '',
    words.head(historyTexts.failovers.kinds[record.kind], clusterName, record.id),
    '',
    `- ${total === null ? words.resultSoFar(counts) : words.result(counts, formatDuration(total))}`,
    `- ${words.handledBy(record.owners.map(({ host, from }) => words.owner(host, clock(from))))}`,
    ...Object.entries(record.fencing).map(([host, how]) => `- ${host}: ${how}.`),
    '',
    `## ${words.timeline}`,
    '',
    ...headOf(words.timelineColumns),
    ...stepsOf(record).map(
      ({ name, at, tookMs, gap }) =>
        `| ${name} | ${at === null ? (gap ?? '') : clock(at)} | ${tookMs === null ? (at === null ? '' : (gap ?? '')) : `+ ${formatDuration(tookMs)}`} |`,
    ),
    '',
    `## ${texts.vms.title}`,
    '',
    ...headOf(words.vmColumns),
    ...recordVms(record, record.times.begun).map(
      ({ vm, planned, afterMs }) =>
        `| ${escape(vm.name)} | ${escape(vm.tierName)} | ${planned?.host ?? '–'} | ${vm.host ?? '–'} | ${texts.outcomes[vm.outcome]} | ${afterMs === null ? '–' : formatDuration(afterMs)} | ${vm.attempts.length} |`,
    ),
    ...reasonLines(record),
    ...findingLines(record),
    '',
  ].join('\n');
}

function reasonLines(record: FailoverRecord): string[] {
  const told = record.vms.flatMap((vm) => {
    const lines = [
      ...attemptLines(vm),
      ...vm.reasons.map((reason) => `- ${reason}`),
      ...planLines(record, vm),
    ];
    return lines.length === 0 ? [] : ['', `### ${escape(vm.name)}`, '', ...lines];
  });
  return told.length === 0 ? [] : ['', `## ${words.why}`, ...told];
}

/** The attempts to start a VM. None if the first one succeeded: that needs no explanation. */
function attemptLines({ attempts }: FailoverVm): string[] {
  const [only] = attempts;
  if (attempts.length === 1 && only?.outcome === 'running' && only.lostS === undefined) return [];
  return attempts.map(
    ({
      host,
      startedAt,
      outcome,
      lostS,
      fromBackup,
      reason = lostS === undefined ? undefined : texts.vms.lost(lostS, fromBackup),
    }) => {
      const result = outcome === undefined ? texts.reasons.notRecorded : texts.attempts[outcome];
      const text = words.attempt(clock(startedAt), host, result);
      return `- ${reason === undefined ? text : words.attemptBecause(text, reason)}`;
    },
  );
}

function planLines({ plan }: FailoverRecord, { uuid }: FailoverVm): string[] {
  const planned = plan?.vms.find((vm) => vm.uuid === uuid);
  if (planned === undefined) return [];
  return [
    ...(planned.outcome === 'stays-down' ? [`- ${staysDownText(planned)}`] : []),
    ...planned.refused.map((refusal) => `- ${refusalText(refusal)}`),
  ];
}

function findingLines({ findings }: FailoverRecord): string[] {
  if (findings.length === 0) return [];
  return [
    '',
    `## ${texts.findings}`,
    '',
    ...findings.map((finding) => {
      const { severity, cause, remedy } = finding;
      const parts = [titleWithHost(finding), cause, remedy].filter((part) => part !== undefined);
      return `- ${severity}: ${parts.join(' ')}`;
    }),
  ];
}

const clock = (at: number): string =>
  new Date(at)
    .toISOString()
    .replace('T', ' ')
    .replace(/(\.\d)\d*Z$/, '$1');

/** Names are free text. Without this, a name could end a cell of a table. */
const escape = (text: string): string => text.replaceAll('|', '\\|').replaceAll(/\s+/g, ' ');
