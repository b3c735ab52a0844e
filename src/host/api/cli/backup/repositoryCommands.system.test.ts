import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Command } from 'commander';
import { beforeEach, describe, expect, it } from 'vitest';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { images, mib, runner, SampleRepository, uuid } from '../../../backup/testing/sampleRepository.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { exitCodes } from '../exitCodes.ts';
import { findPoint } from './findPoints.ts';
import { addRepositoryCommands } from './repositoryCommands.ts';

describe('on a host without a console', () => {
  let site: SampleRepository;
  let print: (...argv: string[]) => Promise<string>;
  const run = async (...argv: string[]): Promise<unknown> => JSON.parse(await print(...argv, '--json'));
  let find: () => Promise<unknown>;
  beforeEach(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-commands-'));
    const { host } = new FakeHost(folder);
    const never = () => Promise.reject(new Error('a VM was touched'));
    const platform = {
      host,
      images,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    };
    site = await SampleRepository.create(join(folder, 'repository'));
    site.keys = await signingKeys(host);
    find = () => findPoint(platform, { repository: site.folder }, 'web', undefined);
    print = async (...argv) => {
      const output = new PassThrough();
      const terminal = { input: Readable.from([]), output, error: output };
      const finish = (code: number): void => {
        if (code !== exitCodes.done) throw new Error(`it ended with ${code}`);
      };
      const program = new Command();
      addRepositoryCommands(program, { platform, runner, terminal, finish });
      await program.parseAsync([...argv, '--repository', site.folder], { from: 'user' });
      output.end();
      return await text(output);
    };
    return () => rm(folder, { recursive: true });
  });

  it('an admin sees how full a repository is, and deletes a restore point', async () => {
    const points = [];
    for (let count = 0; count < 2; count++) {
      site.disk.write(0, randomBytes(mib));
      points.push((await site.backUp()).manifest.name);
    }
    const [first = '', last = ''] = points;
    expect(await run('status')).toMatchObject({ vms: [{ uuid, points: 2, last: { name: last } }] });
    expect(await run('delete', 'web', last)).toMatchObject({ deleted: false });
    expect((await site.points()).good).toHaveLength(2);
    expect(await run('delete', 'web', last, '--yes')).toEqual({ deleted: true, vm: uuid, name: last });
    expect((await site.points()).good.map(({ manifest }) => manifest.name)).toEqual([first]);
    await expect(run('delete', 'web', last, '--yes')).rejects.toMatchObject({ info: { kind: 'not-found' } });
  });

  it('a first backup that was interrupted is called neither unusable nor a restore point', async () => {
    site.disk.write(0, randomBytes(mib));
    const { folder, manifest } = await site.backUp();
    expect(await print('status')).toContain('web  1 restore point, the last one 20');
    await writeFile(join(folder, 'part.json'), JSON.stringify({ ...manifest, slices: 1 }));
    await rm(join(folder, 'manifest.json'));
    expect(await print('status')).toContain('web  no restore point\n');
    await expect(find()).rejects.toMatchObject({
      info: {
        kind: 'not-found',
        message: 'web has no restore point.',
        cause: 'Its first backup has not ended.',
      },
    });
  });
});
