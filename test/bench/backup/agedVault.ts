import { execFile } from 'node:child_process';
import { randomFillSync, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import {
  restored,
  SampleVault,
  sumsOf,
  vm,
} from '../../../src/host/backup/targets/vault/testing/sampleVault.ts';
import { systemClock } from '../../../src/host/ports/clock.ts';
import { MiB } from '../../../src/util/units.ts';
import { S3Store } from '../../../src/vault/s3/s3Store.ts';
import type { S3Server } from '../../lab/s3/server.ts';
import { BareHost } from './bareHost.ts';
import { median, rotated, rounded, rounds } from './figures.ts';

const diskBytes = 128 * MiB;
const delayMs = 50;

/** Writes this share of the disk anew, in runs of this length at random places. */
function change(disk: Buffer, share: number, run: number): void {
  for (let count = Math.round((share * disk.length) / run); count > 0; count--)
    randomFillSync(disk, run * randomInt(disk.length / run), run);
}

async function newSite(folder: string): Promise<SampleVault> {
  const site = await new SampleVault().open({ notes: folder });
  site.disks.vda = randomFillSync(Buffer.alloc(diskBytes));
  return site;
}

/** 200 nights in a store in memory. Half of each night's 1 % is in pieces of 4 KiB, and half in runs of 64 KiB. */
export async function manyNights(folder: string): Promise<object> {
  const site = await newSite(folder);
  const sent: number[] = [];
  for (let night = 0; night <= 200; night++) {
    site.nextNight(({ vda }) => [4096, 65_536].forEach((run) => change(vda, 0.005, run)));
    sent.push((await site.copy()).sent);
  }
  const last = (await site.stored()).good.at(-1);
  if ((await restored(last)).vda !== sumsOf(site.disks).vda) throw new Error('The 200th point is wrong.');
  const later = sent.slice(1);
  return {
    worst_night_sent_ratio: rounded(Math.max(...later) / median(later)),
    worst_night_share: Number((Math.max(...later) / diskBytes).toFixed(3)),
    last_point_ratio: rounded(last.seal.download / diskBytes),
    vault_size_ratio: rounded(site.bytes / diskBytes),
  };
}

/** Minime and restic store the same 60 states of a disk, and restore the last through a line that delays each request. */
export async function farRestore(folder: string, server: S3Server): Promise<object> {
  const [site, bucket] = [await newSite(folder), await server.makeBucket('aged')];
  const { address: ofRestic } = await server.makeBucket('aged-restic', false);
  site.store.time = Date.now() - 61 * 86_400_000;
  site.vault.store = new S3Store(bucket, systemClock);
  const line = await farLine(new URL(bucket.address));
  const far = (address: string): string => address.replace(/\/\/[^/]+/, `//127.0.0.1:${line.port}`);
  const env = {
    AWS_ACCESS_KEY_ID: bucket.accessKey,
    AWS_SECRET_ACCESS_KEY: bucket.secretKey,
    RESTIC_PASSWORD: 'lab',
  };
  const restic = (address: string, ...words: string[]) =>
    promisify(execFile)('/usr/bin/restic', ['--quiet', '--no-cache', '--repo', `s3:${address}`, ...words], {
      env,
      cwd: folder,
    });
  try {
    await restic(ofRestic, 'init');
    for (let point = 0; point < 60; point++) {
      site.nextNight(({ vda }) => change(vda, point === 0 ? 0 : 0.01, 65_536));
      await writeFile(join(folder, 'disk.raw'), site.disks.vda);
      await Promise.all([site.copy(), restic(ofRestic, 'backup', 'disk.raw')]);
    }
    const host = await BareHost.create(join(folder, 'bare'), { python: true });
    await host.open({ ...bucket, address: far(bucket.address) }, site.sheetKey);
    const into = join(folder, 'restored');
    const contenders = {
      minime: () =>
        host.timed(['backup', 'restore', vm.uuid, '-r', 'vault://far', '--into', into, '--format', 'raw']),
      restic: () => restic(far(ofRestic), 'restore', 'latest', '--target', into),
    };
    const runs = { minime: [], restic: [] };
    for (let round = 0; round < rounds; round++)
      for (const name of rotated(Object.keys(contenders), round)) {
        await mkdir(into);
        const [start, before] = [performance.now(), { ...line.counts }];
        await contenders[name]();
        const seconds = (performance.now() - start) / 1000;
        runs[name].push({
          seconds,
          bytes: line.counts.bytes - before.bytes,
          requests: line.counts.requests - before.requests,
        });
        const file = name === 'minime' ? `${vm.name}-vda.raw` : 'disk.raw';
        if (!(await readFile(join(into, file))).equals(site.disks.vda))
          throw new Error(`${name} has restored it wrong.`);
        await rm(into, { recursive: true });
      }
    const of = (name, field) => median(runs[name].map((run) => run[field]));
    const { download } = (await site.stored()).good.at(-1).seal;
    return {
      aged_download_ratio: rounded(of('minime', 'bytes') / download),
      far_restore_ratio: median(
        runs.minime.map(({ seconds }, round) => seconds / runs.restic[round].seconds),
      ),
      far_s: { minime: of('minime', 'seconds'), restic: of('restic', 'seconds') },
      far_requests: { minime: of('minime', 'requests'), restic: of('restic', 'requests') },
      far_mib: { minime: rounded(of('minime', 'bytes') / MiB), restic: rounded(of('restic', 'bytes') / MiB) },
    };
  } finally {
    line.close();
  }
}

/** Counts the requests, and the bytes of all answers. */
async function farLine({ hostname, port }: URL) {
  const counts = { requests: 0, bytes: 0 };
  const proxy = createServer((incoming, response) => {
    counts.requests++;
    void sleep(delayMs).then(() => {
      const { method, url: path, headers } = incoming;
      const outgoing = request({ hostname, port, method, path, headers }, (answer) => {
        answer.on('data', ({ length }) => (counts.bytes += length));
        answer.pipe(response.writeHead(answer.statusCode, answer.headers));
      });
      incoming.pipe(outgoing.on('error', () => response.destroy()));
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return { port: proxy.address().port, counts, close: () => proxy.close().closeAllConnections() };
}
