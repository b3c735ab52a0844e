import { spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import type { DestinationStream } from 'pino';
import { toErrorInfo } from '../contract/errors.ts';
import { printable } from '../contract/printable.ts';
import type { Log } from './host.ts';
import { isReadByAdmin, logLineInWords } from './util/logLineInWords.ts';

/**
 * sshd sends the standard error of `vmcl dispatch` to the calling host, but this log belongs in this host's
 * own journal.
 */
function journalOfDispatch(): DestinationStream {
  let journal: Writable | undefined;
  const open = (): Writable => {
    const child = spawn('systemd-cat', ['--identifier=minime-dispatch'], {
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    // There is nowhere left to report this.
    child.on('error', () => undefined);
    child.stdin.on('error', () => undefined);
    return child.stdin;
  };
  return {
    write(line) {
      journal ??= open();
      journal.write(line);
    },
  };
}

/** Prefixes each line with its priority for the journal (sd-daemon(3)), so that admins can filter by it. */
function withPriority(to: DestinationStream): DestinationStream {
  const stream = {
    // Makes pino set `lastLevel`.
    [Symbol.for('pino.metadata')]: true,
    lastLevel: 30,
    write(line: string) {
      const priority =
        stream.lastLevel >= 50 ? 3 : stream.lastLevel >= 40 ? 4 : stream.lastLevel >= 30 ? 6 : 7;
      to.write(`<${priority}>${line}`);
    },
  };
  return stream;
}

/** Writes each line as a sentence. An admin who types a command cannot be expected to read JSON. */
const inWords = (to: DestinationStream): DestinationStream => ({
  write: (line) => to.write(`${printable(logLineInWords(line))}\n`),
});

/** systemd sends the standard error of these to the journal. */
const isUnit = ['agent', 'shutdown', 'backup serve-vm'].some((command) =>
  process.argv.slice(2).join(' ').startsWith(command),
);

function openLog(): Log {
  // Not import(): the first line may be the last thing that this process does.
  const { pino } = require('pino') as typeof import('pino');
  const toError = pino.destination({ dest: 2, sync: true });
  // Standard output belongs to answers, standard error goes to the journal.
  return pino(
    {
      base: null,
      // Some monitoring systems take standard error for a part of a plugin's one line.
      level: process.env.VMCL_LOG ?? (process.argv[2] === 'check' ? 'silent' : 'info'),
      hooks: { streamWrite: printable },
      serializers: { error: (error: unknown) => toErrorInfo(error) },
    },
    destination(toError),
  );
}

function destination(toError: DestinationStream): DestinationStream {
  if (process.argv[2] === 'dispatch') return withPriority(journalOfDispatch());
  if (isUnit) return withPriority(toError);
  return isReadByAdmin(process.argv.slice(2), process.env, isatty(2)) ? inWords(toError) : toError;
}

let opened: Log | undefined;
const writer =
  (level: keyof Log): Log['info'] =>
  (fields, message) => {
    opened ??= openLog();
    opened[level](fields, message);
  };

/** The log of this process. Most commands write no line, so pino is loaded with the first. */
export const log: Log = { info: writer('info'), warn: writer('warn'), error: writer('error') };
