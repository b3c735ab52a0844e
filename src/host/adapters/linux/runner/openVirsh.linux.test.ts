import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Runner } from '../../../ports/runner.ts';
import { ChildRunner } from './childRunner.ts';
import { lineOf, startInOpenVirsh } from './openVirsh.ts';
import { startAsChild } from './startTool.ts';

/**
 * Stands in for virsh 9.0 without a command: repeats each line that it reads, as readline does, then runs the
 * commands in it. Notes in `starts` that it was started.
 */
const virsh = (starts: string): string => `#!${process.execPath}
const { appendFileSync } = require('node:fs');
appendFileSync(${JSON.stringify(starts)}, 'x');
const error = (text) => process.stderr.write('error: ' + text + '\\n');
const commands = {
  echo: (words) => words[0] === '--err' ? error(words.slice(1).join(' ')) : console.log(words.join(' ')),
  dumpxml: () => console.log('<domain>\\n</domain>\\n'),
  fail: () => error('failed to get domain'),
  restarted: () => { error('Disconnected from qemu:///system due to end of file'); error('Reconnected to the hypervisor'); },
  'pool-list': () => error('internal error: client socket is closed'),
  die: () => process.exit(0),
  hang: () => { hangs = true; },
};
let hangs = false;
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  if (hangs) return;
  process.stdout.write('virsh # ' + line + '\\n');
  const parsed = line.split(';').map((command) => command.trim().split(/ +/));
  if (parsed.some(([name]) => !(name in commands))) return error('unknown command');
  for (const [name, ...words] of parsed) if (!hangs) commands[name](words);
});
`;

describe('virsh commands in one virsh', () => {
  let folder: string;
  let runner: Runner;
  const run = (...words: string[]) => runner.run(['virsh', '--connect', 'qemu:///system', ...words]);
  const starts = async (): Promise<number> => (await readFile(join(folder, 'starts'), 'utf8')).length;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-virsh-'));
    const program = join(folder, 'virsh');
    await writeFile(program, virsh(join(folder, 'starts')));
    await chmod(program, 0o755);
    runner = runnerWith(1);
    return () => rm(folder, { recursive: true });
  });

  const runnerWith = (most: number): Runner =>
    new ChildRunner(
      startInOpenVirsh({
        start: ({ argv, ...tool }, listener) =>
          startAsChild(
            { ...tool, argv: argv.length > 3 ? ['echo', 'by itself:', ...argv.slice(3)] : argv },
            listener,
          ),
        program: join(folder, 'virsh'),
        most,
      }),
    );

  it('have the same results as if each had its own', async () => {
    const ok = { code: 0, stderr: '' };
    expect(await run('dumpxml', 'web')).toEqual({ ...ok, stdout: '<domain>\n</domain>\n\n' });
    expect(await run('echo a; fail; echo b')).toEqual({
      code: 1,
      stdout: 'a\nb\n',
      stderr: 'error: failed to get domain\n',
    });
    expect(await run('nonsense')).toEqual({ code: 1, stdout: '', stderr: 'error: unknown command\n' });
    expect(await run('echo', 'minime-9  end')).toEqual({ ...ok, stdout: '"minime-9 end"\n' });
    expect(await starts()).toBe(1);
  });

  it('succeed after libvirt was restarted, and the next ones get a new connection', async () => {
    expect(await run('restarted; echo a')).toEqual({ code: 0, stdout: 'a\n', stderr: '' });
    expect(await run('echo', 'b')).toMatchObject({ stdout: 'b\n' });
    expect(await starts()).toBe(2);
  });

  it('get a new connection after the daemon of a driver was restarted', async () => {
    expect(await run('pool-list')).toMatchObject({ code: 1 });
    await run('echo', 'b');
    expect(await starts()).toBe(2);
  });

  it('have failed if virsh ended before they did, and the next ones succeed', async () => {
    await expect(run('die')).rejects.toMatchObject({ kind: 'tool-failed' });
    const hanging = runner.run(['virsh', '--connect', 'qemu:///system', 'hang'], { timeoutMs: 300 });
    await expect(hanging).rejects.toMatchObject({ kind: 'timeout' });
    expect(await run('echo', 'b')).toMatchObject({ stdout: 'b\n' });
  });

  it('are started by themselves while another one runs, or if readline would change them', async () => {
    const both = await Promise.all([run('echo', 'a'), run('echo', 'b')]);
    expect(both.map(({ stdout }) => stdout)).toEqual(['a\n', 'by itself: echo b\n']);
    expect(await run('echo', 'tab\there')).toMatchObject({ stdout: 'by itself: echo tab\there\n' });
    expect(await run('echo', 'ü')).toMatchObject({ stdout: 'by itself: echo ü\n' });
  });

  it('run at the same time in as many virsh as allowed, which are used again', async () => {
    runner = runnerWith(2);
    const three = () => Promise.all(['a', 'b', 'c'].map((word) => run('echo', word)));
    const expected = ['a\n', 'b\n', 'by itself: echo c\n'];
    for (let times = 0; times < 2; times++)
      expect((await three()).map(({ stdout }) => stdout)).toEqual(expected);
    expect(await starts()).toBe(2);
  });

  it('are started by themselves if they run for long', async () => {
    expect(await run('migrate', 'web')).toMatchObject({ stdout: 'by itself: migrate web\n' });
  });

  it('fail with its reason if libvirt does not answer', async () => {
    const program = join(folder, 'virsh');
    const reason = 'error: failed to connect to the hypervisor\n';
    const more = "error: Failed to create '/dev/null/libvirt/virsh': Not a directory\n";
    await writeFile(program, `#!/bin/sh\ncat >&2 <<'END'\n${reason}${more}END\nexit 1`);
    runner = new ChildRunner(startInOpenVirsh({ program, isUrgent: true }));
    expect(await run('list')).toEqual({ code: 1, stdout: '', stderr: reason });
    expect(await run('list')).toEqual({ code: 1, stdout: '', stderr: reason });
  });

  it('keep their arguments apart', () => {
    const argv = ['virsh', '--connect', 'qemu:///system', 'qemu-agent-command', 'web', '{"execute":"a b"}'];
    expect(lineOf({ argv, input: '' })).toBe(String.raw`qemu-agent-command web "{\"execute\":\"a b\"}"`);
    expect(lineOf({ argv: ['qemu-img', 'info'], input: '' })).toBeUndefined();
  });
});
