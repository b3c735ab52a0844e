import { readdirSync, readFileSync, statSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { beforeEach, expect, it } from 'vitest';
import type { MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { OpenTransport } from '../../../adapters/linux/ssh/ssh.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import type { Repository } from '../repository/repository.ts';
import { reachOverSsh } from './reachOverSsh.ts';
import { serveRepository } from './serveRepository.ts';

const place: MachinePlace = { user: 'backup', machine: 'nas', port: 22, folder: '/srv/backup' };

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-reach-'));
  return () => rm(folder, { recursive: true });
});

it.each([
  { accepts: true, outcome: 'connected' },
  { accepts: false, outcome: 'auth-failed' },
])(
  'only root can read the key for another machine, which is there only while ssh logs in: $outcome',
  async ({ accepts, outcome }) => {
    const left = join(folder, 'run', 'backup-ssh', '4194305-left');
    await mkdir(left, { recursive: true });
    const seen: unknown[] = [];
    const open: OpenTransport = (argv) => {
      const path = argv.find((each) => each.startsWith('IdentityFile='))?.replace('IdentityFile=', '') ?? '';
      const modes = [path, dirname(path)].map((each) => (statSync(each).mode & 0o777).toString(8));
      seen.push(modes, readFileSync(path, 'utf8').split('\n')[0], readdirSync(dirname(left)).length);
      const [input, output] = [new PassThrough(), new PassThrough()];
      if (!accepts) output.end();
      const there = { id: '0123abcd', folder: place.folder } as Repository;
      const ended = accepts
        ? serveRepository(async () => there, input, output).then(() => '')
        : Promise.resolve('Permission denied (publickey).');
      return { input, output, ended, stop: () => void input.end() };
    };
    const reached = reachOverSsh(new FakeHost(folder).host, open)(place);
    const found = reached.then(
      () => 'connected',
      (error: unknown) => toErrorInfo(error).kind,
    );
    expect(await found).toBe(outcome);
    expect(seen).toEqual([['600', '700'], '-----BEGIN OPENSSH PRIVATE KEY-----', 1]);
    expect(await readdir(dirname(left))).toEqual([]);
  },
);
