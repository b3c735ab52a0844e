import { CommanderError, Option } from 'commander';
import { webCommand, webOnly } from '../../electron/web/options.ts';

export type Request =
  /** `options` are for the shell, which also judges those that are unknown here: Electron has many of its own. */
  | { forced: 'electron' | 'web' | null; options: string[] }
  /** Help, the version or a mistake: nothing is started. */
  | { text: string; exitCode: number };

const more = `
--port, --no-open, --url-file and --passphrase imply --web.

Environment:
  MINIME_DATA         folder for hosts and settings
  MINIME_BROWSER      browser to open the window with
  MINIME_LOG_LEVEL    level of the log on standard error (default: warn)
  ELECTRON_EXEC_PATH  Electron's executable`;

export function readCommandLine(words: readonly string[], version: string): Request {
  let text = '';
  const write = (part: string): void => {
    text += part;
  };
  const command = webCommand()
    .description('Opens the console for backups and failover of KVM and VMware hosts. One host is enough.')
    .addOption(new Option('--web', 'use a browser, even if Electron is installed'))
    .addOption(new Option('--electron', 'use Electron, or fail'))
    .version(version, '-V, --version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .addHelpText('after', more)
    .allowUnknownOption()
    .allowExcessArguments()
    .configureOutput({ writeOut: write, writeErr: write })
    .exitOverride();
  try {
    command.parse(words, { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) return { text, exitCode: error.exitCode };
    throw error;
  }
  const given = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
  const options = words.filter((word) => word !== '--web' && word !== '--electron');
  if (given('web')) return { forced: 'web', options };
  if (given('electron')) return { forced: 'electron', options };
  return { forced: webOnly.some(given) ? 'web' : null, options };
}

/** The web shell would refuse what was meant for Electron, such as `--disable-gpu`. */
export function withoutElectronOptions(options: readonly string[]): string[] {
  const { operands, unknown } = webCommand().parseOptions([...options]);
  return options.filter((word) => !operands.includes(word) && !unknown.includes(word));
}
