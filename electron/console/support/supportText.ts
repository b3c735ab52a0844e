import type { Operation } from '../../../src/contract/console-api/operation.ts';
import { printable } from '../../../src/contract/printable.ts';
import type { HostReport } from './hostReport.ts';
import { createRedactor } from './redact.ts';

export interface SupportContent {
  at: number;
  /** Versions of the console and of what it runs on. */
  app: object;
  operations: readonly Operation[];
  hosts: readonly HostReport[];
}

/** Hosts choose the text, and the file may be read in a terminal. */
const part = (title: string, text: string): string =>
  printable(`===== ${title} =====\n${text.trimEnd()}\n\n`);

function summaryOf({ name, view: { connection, lastHeardAt }, error }: HostReport): string {
  const heard =
    connection.state === 'online' || lastHeardAt === null
      ? ''
      : `, state of ${new Date(lastHeardAt).toISOString()}`;
  const lacks =
    error === undefined ? '' : `. INCOMPLETE: ${[error.message, error.cause ?? ''].join(' ').trim()}`;
  return `${name}: ${connection.state}${heard}${lacks}`;
}

/** The text of a support file, part by part. Pure. */
export function* supportText({ at, app, operations, hosts }: SupportContent): Generator<string> {
  // One host may log the fence password of another.
  const redact = createRedactor(hosts.flatMap(({ secrets }) => secrets));
  yield part(
    `Support file of Minime, ${new Date(at).toISOString()}`,
    'Passwords, keys and web addresses are removed. Names and IP addresses are not.',
  );
  yield part('hosts', hosts.length === 0 ? 'None.' : redact.text(hosts.map(summaryOf).join('\n')));
  yield part('console', redact.json(app));
  yield part('activity', redact.json(operations));
  for (const { name, view, parts } of hosts) {
    yield part(redact.text(`${name}: state`), redact.json(view));
    for (const { title, text } of parts) yield part(redact.text(`${name}: ${title}`), redact.text(text));
  }
}
