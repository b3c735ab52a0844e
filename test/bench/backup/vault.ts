import { randomInt } from 'node:crypto';
import { rmSync } from 'node:fs';
import { mkdtemp, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { install, notInstalled } from '../../../scripts/test/debian.ts';
import { allListed } from '../../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { systemClock } from '../../../src/host/ports/clock.ts';
import { MiB } from '../../../src/util/units.ts';
import { newSheetKey } from '../../../src/vault/keys.ts';
import { S3Store } from '../../../src/vault/s3/s3Store.ts';
import { BackupSite } from '../../lab/backup/site.ts';
import { must } from '../../lab/command.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { S3Server } from '../../lab/s3/server.ts';
import { cephPackages, dummyKeys } from '../../lab/s3/starters.ts';
import { farRestore, manyNights } from './agedVault.ts';
import { BenchHost, type Timed } from './benchHost.ts';
import { median, rotated, rounded, rounds } from './figures.ts';
import { largeVault } from './largeVault.ts';
import { setUpAlone } from './night.ts';

const dataMib = 1024;
const image = `${sharedMountPoint}/files.raw`;
const restored = `${sharedMountPoint}/restored`;
const steps = ['first', 'incremental', 'restore'] as const;
type Step = (typeof steps)[number];
interface Contender {
  name: 'minime' | 'restic';
  store: S3Store;
  run: (step: Step) => Promise<Timed>;
}

/** `BENCH_PARTS` selects from them. Only the first needs the lab. */
const parts: Record<string, (folder: string) => Promise<object>> = {
  pairs,
  far: async (folder) => {
    const server = await S3Server.start('ceph');
    try {
      return await farRestore(folder, server);
    } finally {
      await server.stop();
    }
  },
  nights: manyNights,
  large: largeVault,
};

export async function vaultBench(): Promise<object> {
  await install(await notInstalled([...cephPackages, 'restic']));
  const all = { bench: 'vault' };
  for (const [name, part] of Object.entries(parts)) {
    if (process.env.BENCH_PARTS?.split(',').includes(name) === false) continue;
    const folder = await mkdtemp(join(tmpdir(), 'minime-bench-'));
    const figures = await part(folder).finally(() => rmSync(folder, { recursive: true }));
    console.error(`${name}: ${JSON.stringify(figures)}`);
    Object.assign(all, figures);
  }
  return all;
}

/** Copies a disk of real files to Ceph and back, beside restic. Then Minime alone, with `BENCH_TIMES` as much. */
async function pairs(): Promise<object> {
  const site = await BackupSite.open('bbak', (line) => console.error(line), 24);
  const address = site.lab.ownAddress;
  const server = await S3Server.start('ceph', address);
  try {
    const bench = await VaultBench.prepare(site, server, address);
    const samples = [];
    for (let round = 0; round < rounds; round++)
      samples.push(...(await bench.round(round, [await bench.minime(round), await bench.restic(round)])));
    const peak = (some): number =>
      Math.round(Math.max(...some.filter(({ name }) => name === 'minime').map(({ mb }) => mb)));
    const of = (name, step, field): number[] =>
      samples.filter((one) => one.name === name && one.step === step).map((one) => one[field]);
    const ratio = (step, field): number =>
      median(of('minime', step, field).map((value, round) => value / of('restic', step, field)[round]));
    const byStep = (name, field): object =>
      Object.fromEntries(steps.map((step) => [step, median(of(name, step, field))]));
    const times = Number(process.env.BENCH_TIMES ?? 10);
    if (times > 1) await bench.multiply(times);
    return {
      first_stored_ratio: ratio('first', 'mib'),
      first_time_ratio: ratio('first', 'seconds'),
      incremental_stored_ratio: ratio('incremental', 'mib'),
      incremental_time_ratio: ratio('incremental', 'seconds'),
      restore_ratio: ratio('restore', 'seconds'),
      peak_mb: peak(samples),
      large_peak_mb: times > 1 ? peak(await bench.round(0, [await bench.minime(rounds)])) : undefined,
      minime_s: byStep('minime', 'seconds'),
      restic_s: byStep('restic', 'seconds'),
      minime_mib: byStep('minime', 'mib'),
      restic_mib: byStep('restic', 'mib'),
      restic: (await site.shell('restic version')).split(' ')[1],
    };
  } finally {
    await server.stop();
    await site.lab.down();
  }
}

class VaultBench {
  readonly #uuid = crypto.randomUUID();
  readonly #host: BenchHost;
  readonly #server: S3Server;
  readonly #origin: string;
  readonly #file: string;
  #point = '';

  private constructor(host: BenchHost, server: S3Server, address: string) {
    this.#host = host;
    this.#server = server;
    this.#origin = `http://${address}:${server.port}`;
    this.#file = join(host.site.lab.sharedDirectory, 'files.raw');
  }

  static async prepare(site: BackupSite, server: S3Server, address: string): Promise<VaultBench> {
    const bench = new VaultBench(await BenchHost.prepare(site), server, address);
    await setUpAlone(site);
    await must(['cp', '/usr/bin/restic', site.lab.sharedDirectory]);
    await must([
      'sh',
      '-c',
      `tar --sort=name -cC / usr | head -c ${dataMib}M >${bench.#file}; truncate --size=${2 * dataMib}M ${bench.#file}`,
    ]);
    const xml = `<domain type='qemu'><name>files</name><uuid>${bench.#uuid}</uuid><memory unit='MiB'>64</memory><os><type arch='x86_64'>hvm</type></os>
      <devices><disk type='file'><driver type='raw'/><source file='${image}'/><target dev='vda'/></disk></devices></domain>`;
    await site.shell(
      `set -e; cp ${sharedMountPoint}/restic /usr/bin; echo "${xml}" >/run/files.xml; virsh define /run/files.xml`,
    );
    await bench.#host.repository('source');
    return bench;
  }

  async round(round: number, contenders: readonly Contender[]): Promise<object[]> {
    const { site } = this.#host;
    const samples = [];
    for (const [index, step] of steps.entries()) {
      if (step === 'incremental') await this.#change();
      if (step !== 'restore')
        this.#point = (
          await this.#host.backUp({ uuid: this.#uuid }, `${site.repository}/source`)
        ).result.point.name;
      for (const { name, store, run } of rotated(contenders, round + index)) {
        const stored = async (): Promise<number> =>
          (await allListed(store, '')).reduce((sum, { bytes }) => sum + bytes, 0);
        // Both find their source in memory.
        if (step !== 'restore' && contenders.length > 1)
          await site.shell(`cat ${image} $(ls ${site.repository}/source/*/*/vda.raw | tail -2) >/dev/null`);
        await site.shell(`mkdir ${restored}; sync ${image}`);
        const before = await stored();
        const { seconds, cpu, mb } = await run(step);
        await site.shell(
          `${step === 'restore' ? `cmp ${image} "$(find ${restored} -name '*.raw')" &&` : ''} rm -r ${restored}`,
        );
        console.error(
          `${step}, ${name}: ${rounded(seconds)} s, ${rounded(cpu)} s of CPU, ${Math.round(mb)} MB`,
        );
        samples.push({ name, step, seconds, mb, mib: ((await stored()) - before) / MiB });
      }
    }
    return samples;
  }

  async minime(round: number): Promise<Contender> {
    const [name, vm, { site }] = [`minime-${round}`, this.#uuid, this.#host];
    const store = new S3Store(await this.#server.makeBucket(name), systemClock);
    await site.lab.exec(
      site.host,
      ['vmcl', 'backup', 'vault', 'add', name, `${this.#origin}/${name}`, '--yes'],
      { stdin: JSON.stringify({ ...dummyKeys, sheetKey: newSheetKey() }) },
    );
    const run = (step: Step): Promise<Timed> =>
      step === 'restore'
        ? this.#host.work('restore', {
            folder: `vault://${name}`,
            vm,
            point: this.#point,
            to: { kind: 'images', folder: restored, format: 'raw' },
          })
        : this.#host.work('copy-to-vault', { folder: `${site.repository}/source`, vm, name, limit: 0 });
    return { name: 'minime', store, run };
  }

  async restic(round: number): Promise<Contender> {
    const store = new S3Store(await this.#server.makeBucket(`restic-${round}`, false), systemClock);
    const restic = `AWS_ACCESS_KEY_ID=${dummyKeys.accessKey} AWS_SECRET_ACCESS_KEY=${dummyKeys.secretKey} RESTIC_PASSWORD=lab restic --quiet --repo s3:${this.#origin}/restic-${round}`;
    await this.#host.site.shell(`${restic} init`);
    return {
      name: 'restic',
      store,
      run: (step) =>
        this.#host.rival(
          `${restic} ${step === 'restore' ? `restore latest --target ${restored}` : `backup ${image}`}`,
          restored,
        ),
    };
  }

  /** A vault stores equal data again. */
  async multiply(times: number): Promise<void> {
    for (let copy = 1; copy < times; copy++)
      await must([
        'dd',
        `if=${this.#file}`,
        `of=${this.#file}`,
        'bs=1M',
        `count=${dataMib}`,
        `seek=${copy * dataMib}`,
        'conv=notrunc',
      ]);
    await must(['truncate', `--size=${2 * times * dataMib}M`, this.#file]);
  }

  /** One in a hundred pieces of 4 KiB gets the data of another. */
  async #change(): Promise<void> {
    const file = await open(this.#file, 'r+');
    const piece = Buffer.alloc(4096);
    const places = (await file.stat()).size / 2 / piece.length;
    for (let done = 0; done < places / 100; done++) {
      await file.read(piece, 0, piece.length, randomInt(places) * piece.length);
      await file.write(piece, 0, piece.length, randomInt(places) * piece.length);
    }
    await file.close();
  }
}
