import type { ErrorInfo } from '../../contract/errors.ts';

/** The fields of a line of our own log that say the most to an admin. */
interface LogLine {
  /** pino's levels: 40 is a warning, and 50 an error. */
  level: number;
  msg: string;
  vm?: unknown;
  error?: ErrorInfo;
}

/** Turns a line of the log, which is JSON, into one line for a terminal. Pure. */
export function logLineInWords(json: string): string {
  const { level, msg, vm, error } = JSON.parse(json) as LogLine;
  const kind = level >= 50 ? 'error' : level >= 40 ? 'warning' : 'note';
  const subject = typeof vm === 'string' ? `${vm}: ` : '';
  const sentences = [msg.replace(/\.?$/, '.'), error?.message, error?.cause];
  return `vmcl: ${kind}: ${subject}${sentences.filter(Boolean).join(' ')}`;
}
