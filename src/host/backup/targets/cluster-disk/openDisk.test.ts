import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { BackupDisk } from '../../../../contract/backups/backupDisk.ts';
import type { Transport } from '../../../adapters/linux/ssh/ssh.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { images } from '../../testing/sampleRepository.ts';
import { serveRepository } from '../remote/serveRepository.ts';
import type { Repository } from '../repository/repository.ts';
import { openDisks } from './openDisk.ts';

const disk: BackupDisk = {
  ...{ name: 'san-1', uuid: '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a' },
  ...{ on: 'n2', state: 'started' },
};

let folder: string;
let fake: FakeHost;
/** Commands that other hosts were asked to run. */
let asked: string[];
/** What the other host prints instead of answering. */
let refusal: string | undefined;
/** Who has counted how many bytes. */
let paced: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-disk-'));
  fake = new FakeHost(folder);
  asked = [];
  paced = [];
  refusal = undefined;
  fake.engine = { ...fake.engine, engine: 'running', localNode: 'n1', backupDisks: [disk] };
  if (fake.config !== undefined)
    fake.config.dispatch = {
      port: 7790,
      hosts: { n1: ['10.0.1.1', '10.0.2.1'], n2: ['10.0.1.2', '10.0.2.2'] },
    };
});
afterEach(() => rm(folder, { recursive: true }));

/** Stands for another host that serves its repository, in this process. */
function open(argv: readonly string[], bulkTo = ''): Transport {
  const paceOf = (who: string) => async (bytes: number) => void paced.push(`${who} ${bytes}`);
  asked.push(argv.slice(-2).join(' '));
  const [input, output] = [new PassThrough(), new PassThrough()];
  if (refusal !== undefined) {
    output.end();
    return { input, output, ended: Promise.resolve(refusal), stop: () => undefined };
  }
  const there = {
    id: '0123abcd',
    folder: '/var/lib/minime/backup/san-1',
    read: async () => Buffer.alloc(5000),
  } as unknown as Repository;
  const ended = serveRepository(async () => there, input, output, paceOf('holder')).then(() => '');
  return { input, output, ended, stop: () => void input.end(), pace: paceOf(bulkTo) };
}
const openDisk = (): Promise<Repository> => openDisks(fake.host, images, open)('san-1');

describe('a repository on a disk of the cluster', () => {
  it('is reached through the host that holds it, over the last link', async () => {
    const repository = await openDisk();
    expect(asked).toEqual(['root@10.0.2.2 vmcl backup serve disk://san-1']);
    expect(repository).toMatchObject({ name: 'disk://san-1', isHere: false });
  });

  it('is tried over each heartbeat network, and the error gives the reason', async () => {
    refusal = 'The backup disk san-1 is not mounted on this host.';
    await expect(openDisk()).rejects.toMatchObject({ info: { kind: 'unreachable', cause: refusal } });
    expect(asked.map((line) => line.split(' ')[0])).toEqual(['root@10.0.2.2', 'root@10.0.1.2']);
  });

  it('paces the data of its calls at both ends', async () => {
    const repository = await openDisk();
    await repository.read({ uuid: disk.uuid, name: '2026-01-01T00-00-00Z' }, 'manifest.json');
    expect(paced.filter((line) => !line.endsWith(' 0'))).toEqual(['holder 5000', '10.0.2.2 5000']);
  });

  it.each<[string, Partial<BackupDisk>, string]>([
    ['nobody holds it', { on: null, state: 'stopped' }, 'unreachable'],
    ['there is none of that name', { name: 'other' }, 'not-found'],
  ])('is not opened while %s', async (_, more, kind) => {
    fake.engine.backupDisks = [{ ...disk, ...more }];
    await expect(openDisk()).rejects.toMatchObject({ kind });
    expect(asked).toEqual([]);
  });

  it('is a local folder on the host that mounts it', async () => {
    fake.mounts = [
      { folder: '/var/lib/minime/backup/san-1', fsType: 'xfs', source: '/dev/sdb', readOnly: false },
    ];
    await expect(openDisk()).rejects.toThrow('There is no backup repository in /var/lib/minime/backup/san-1');
    await expect(openDisk()).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('Never mount it') },
    });
    expect(asked).toEqual([]);
  });
});
