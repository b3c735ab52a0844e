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

/** Minime's own programs start these, and read their standard error or send it to the journal. */
const isForPrograms = /^(?:serve|screen|disk|autostart|backup (?:work|browse|serve\S*))(?: |$)/;

/**
 * True if the log of a command is to be sentences. Without a terminal too, an admin reads it: over SSH, through `tee`, or
 * in a mail from cron. Pure.
 */
export function isReadByAdmin(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  isTerminal: boolean,
): boolean {
  if (env['VMCL_LOG'] !== undefined) return false;
  if (isTerminal) return true;
  return (
    env['JOURNAL_STREAM'] === undefined && !argv.includes('--json') && !isForPrograms.test(argv.join(' '))
  );
}
