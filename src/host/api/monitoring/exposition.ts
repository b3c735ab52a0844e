import { printable } from '../../../contract/printable.ts';

export type Labels = Readonly<Record<string, string>>;

/** A sample without a value is left out: what is unknown must not look like zero. */
export type Sample = readonly [labels: Labels, value: number | boolean | undefined];

export interface Gauge {
  name: string;
  help: string;
  samples: readonly Sample[];
}

/** The format has no escape for control characters, so the backslash of their printable form is escaped too. */
const quoted = (value: string): string =>
  `"${printable(value).replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${quoted(value)}`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function linesOf({ name, help, samples }: Gauge): string[] {
  // node_exporter reports an error for a series that appears twice.
  const series = new Map<string, number>();
  for (const [labels, value] of samples)
    if (value !== undefined) series.set(labelText(labels), Number(value));
  if (series.size === 0) return [];
  return [
    `# HELP ${name} ${help}`,
    `# TYPE ${name} gauge`,
    ...[...series].map(([labels, value]) => `${name}${labels} ${value}`),
  ];
}

/** Prometheus' text format, without timestamps, which node_exporter refuses in a file. Pure. */
export const expositionOf = (gauges: readonly Gauge[]): string => `${gauges.flatMap(linesOf).join('\n')}\n`;
