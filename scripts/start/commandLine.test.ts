import { expect, test } from 'vitest';
import { readCommandLine } from './commandLine.ts';

const read = (line: string) => readCommandLine(line.split(' ').filter(Boolean), '1.2.3');

test.each([
  ['', null, []],
  ['--web', 'web', []],
  ['--electron --web', 'web', []],
  ['--electron --port 80', 'electron', ['--port', '80']],
  ['--port=0', 'web', ['--port=0']],
  ['--no-open', 'web', ['--no-open']],
  ['--url-file file', 'web', ['--url-file', 'file']],
  ['--passphrase', 'web', ['--passphrase']],
  ['--require-window', null, ['--require-window']],
  ['--disable-gpu', null, ['--disable-gpu']],
])('"minime %s" forces the shell %s', (line, forced, options) => {
  expect(read(line)).toEqual({ forced, options });
});

test('the version and the help start nothing', () => {
  expect(read('--version')).toEqual({ text: '1.2.3\n', exitCode: 0 });
  expect(read('--web --help')).toEqual({
    text: expect.stringMatching(/^Usage: minime.*--port.*--electron.*MINIME_DATA/s),
    exitCode: 0,
  });
});

test.each([
  ['--port 65536', 'Enter 0 to 65535'],
  ['--url-file', 'argument missing'],
  ['--require-window --no-open', 'cannot be used with'],
])('"minime %s" is refused', (line, reason) => {
  expect(read(line)).toEqual({ text: expect.stringContaining(reason), exitCode: 1 });
});
