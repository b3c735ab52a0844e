import { Command, InvalidArgumentError, Option } from 'commander';

export interface Arguments {
  port: number;
  open: boolean;
  urlFile?: string;
  passphrase?: true;
  requireWindow?: true;
}

/** The options that mean nothing to Electron. */
export const webOnly: readonly (keyof Arguments)[] = ['port', 'open', 'urlFile', 'passphrase'];

/** The command line of the web shell. The command `minime` adds its own options to it. */
export function webCommand(): Command {
  return new Command('minime')
    .option('--port <number>', 'port to listen on, on 127.0.0.1; 0 takes any free one', parsePort, 0)
    .option('--no-open', 'open no window, print the address instead')
    .option('--url-file <path>', 'write the address to this file (0600) instead of printing it')
    .option('--passphrase', 'remember secrets in a file, encrypted by a passphrase asked for in the terminal')
    .addOption(
      new Option(
        '--require-window',
        'fail if no window can be opened, instead of printing the address',
      ).conflicts(['open', 'urlFile']),
    );
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!Number.isInteger(port) || port < 0 || port > 65_535)
    throw new InvalidArgumentError('Enter 0 to 65535.');
  return port;
}
