import { tmpdir } from 'node:os';
import { PassThrough, Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { emptyProgram, runProgram } from './runProgram.ts';

const name = 'web\u001b]0;title\u0007\u009b2J\r\u202e größe';
const shown = String.raw`web\u001b]0;title\u0007\u009b2J\u000d\u202e` + ' größe';

async function run(action: (output: NodeJS.WritableStream) => void): Promise<Buffer> {
  const { host } = new FakeHost(tmpdir());
  const output = new PassThrough();
  const terminal = { input: Readable.from([]), output, error: output };
  const program = emptyProgram(host, terminal);
  program.command('any').action(() => action(output));
  await runProgram(program, ['any'], { host, terminal, finish: () => undefined });
  output.end();
  return await buffer(output);
}

it('lets no command pass an escape sequence to the terminal, also not in an error', async () => {
  const said = await run((output) => {
    output.write(`${name}\t1\n`);
    throw new MinimeError({ kind: 'not-found', message: `No ${name}.` });
  });
  expect(said.toString()).toBe(`${shown}\t1\nNo ${shown}.\n`);
});

it('keeps the meaning of JSON, and the bytes of a file', async () => {
  const json = (await run((output) => output.write(JSON.stringify({ name })))).toString();
  expect(JSON.parse(json)).toEqual({ name });
  expect(json).not.toContain('\u009b');
  expect(await run((output) => output.write(Buffer.from(name)))).toEqual(Buffer.from(name));
});

it('finishes its work although the reader of its output has left', async () => {
  const { host } = new FakeHost(tmpdir());
  const write = (_chunk: unknown, _encoding: string, done: (error: Error) => void) =>
    done(Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
  const terminal = { input: Readable.from([]), output: new Writable({ write }), error: new PassThrough() };
  const program = emptyProgram(host, terminal);
  const codes: number[] = [];
  program.command('any').action(async () => {
    terminal.output.write('first\n');
    await new Promise((resolve) => terminal.output.once('close', resolve));
    codes.push(0);
  });
  await runProgram(program, ['any'], { host, terminal, finish: (code) => codes.push(code) });
  expect([codes, terminal.error.read()]).toEqual([[0], null]);
});
