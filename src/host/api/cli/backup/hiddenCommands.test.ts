import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { Command } from 'commander';
import { expect, it, onTestFinished, vi } from 'vitest';
import { serveRepository } from '../../../backup/targets/remote/serveRepository.ts';
import { runner, uuid } from '../../../backup/testing/sampleRepository.ts';
import { linuxPlatform } from '../../../backup/worker/platform.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { addWorkCommand } from './hiddenCommands.ts';

it('connects anew for each task, so that it follows a backup disk that has moved', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-work-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  Object.assign(fake.config ?? {}, {
    dispatch: { port: 7790, hosts: { n2: ['10.0.1.2'], n3: ['10.0.1.3'] } },
  });
  const served: Promise<string>[] = [];
  const platform = linuxPlatform(fake.host, runner, (argv) => {
    const [input, output] = [new PassThrough(), new PassThrough()];
    const there = { id: '0123abcd', folder, takeTurn: async () => ({ ahead: 0 }) };
    const ended = serveRepository(async () => there as never, input, output).then(() => argv.at(-2) ?? '');
    served.push(ended);
    return { input, output, ended, stop: () => void input.end() };
  });
  const terminal = { input: new PassThrough(), output: new PassThrough(), error: new PassThrough() };
  const [program, finish] = [new Command(), vi.fn<(code: number) => void>()];
  addWorkCommand(program, { platform, runner, terminal, finish });
  const running = program.parseAsync(['work'], { from: 'user' });

  for (const { on, staysReady } of [{ on: 'n2', staysReady: true }, { on: 'n3' }]) {
    const backupDisks = [{ name: 'san', uuid, on, state: 'started' as const }];
    fake.engine = { ...fake.engine, engine: 'running', localNode: 'n1', backupDisks };
    expect(finish).not.toHaveBeenCalled();
    const request = { name: 'queue', params: { folder: 'disk://san', vm: uuid }, staysReady };
    terminal.input.write(`${JSON.stringify(request)}\n`);
    expect(JSON.parse(String(await once(terminal.output, 'data')))).toEqual({
      result: { ahead: 0 },
      staysReady,
    });
  }
  await running;
  expect(finish).toHaveBeenCalledWith(0);
  expect(await Promise.all(served)).toEqual(['root@10.0.1.2', 'root@10.0.1.3']);
});
