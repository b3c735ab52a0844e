import { copyFile, cp } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { backupDefaults } from '../../../src/contract/backups/defaults.ts';
import { MiB } from '../../../src/util/units.ts';
import { BackupSite } from '../../lab/backup/site.ts';
import { must } from '../../lab/command.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { ownProgram } from '../backup/benchHost.ts';
import { median, rounded } from '../backup/figures.ts';

const dataMib = Number(process.env.BENCH_MIB ?? 256);
const nights = Number(process.env.BENCH_NIGHTS ?? 400);
/** With a trim in them. */
const rawNights = Math.min(nights, 10);
const aWeek = { last: 0, days: 7, weeks: 0, months: 0, years: 0 };

interface Series {
  /** Bytes read from the VM in each night that has a restore point. */
  reads: number[];
  missed: number;
  wrong: number;
}

/** All sizes in bytes. */
interface Year extends Series {
  data: number;
  first: number;
  peak: number;
  kept: number;
  restoreSeconds: [first: number, last: number];
}

/** Makes nightly backups to ext4 in a lab host, for more than a year. `BENCH_PROGRAM` names another build's `vmcl.cjs`. */
export async function yearBench(): Promise<object> {
  const site = await BackupSite.open('year', (line) => console.error(line), Math.ceil((12 * dataMib) / 1024));
  try {
    const run = await prepare(site);
    const { retention } = backupDefaults;
    await run('prepare', { dataMib, copy: `${sharedMountPoint}/real.raw` });
    const restic = await storedByRestic(site.lab.sharedDirectory, 'real.raw');
    const year = await run<Year>('year', { nights, retention });
    const raw = await run<Series>('raw', { nights: rawNights, retention });
    const tight = await run<Series>('tight', { dataMib: dataMib / 2, nights: nights / 4, retention: aWeek });
    const later = year.reads.slice(1);
    const afterFirst = ({ reads }: Series): number =>
      reads.slice(1, rawNights).reduce((sum, one) => sum + one, 0);
    return {
      bench: 'year',
      missed_nights: year.missed + raw.missed,
      wrong_points: year.wrong + raw.wrong + tight.wrong,
      peak_space_ratio: rounded(year.peak / year.data),
      worst_night_ratio: rounded(Math.max(...later) / median(later)),
      first_stored_ratio: rounded(year.first / restic),
      aged_restore_ratio: rounded(year.restoreSeconds[1] / year.restoreSeconds[0]),
      raw_read_ratio: rounded(afterFirst(raw) / afterFirst(year)),
      tight_missed_nights: tight.missed,
      nights,
      data_mib: Math.round(year.data / MiB),
      kept_points: year.kept,
      restore_s: year.restoreSeconds.map(rounded),
    };
  } finally {
    await site.lab.down();
  }
}

/** Bytes, with its default compression. It runs on this machine, since lab hosts cannot install it. */
async function storedByRestic(folder: string, image: string): Promise<number> {
  const script = `command -v restic >/dev/null || apt-get install -qy --no-install-recommends restic >&2
    cd "$0"; export RESTIC_PASSWORD=bench RESTIC_REPOSITORY=restic
    restic -q init >&2; restic -q --no-cache backup "$1" >&2; du -sB1 restic; rm -r restic "$1"`;
  return Number.parseInt(await must(['sh', '-ec', script, folder, image]), 10);
}

/** Resolves with what runs a part of `year.py`. */
async function prepare(site: BackupSite): Promise<<T>(part: string, given: object) => Promise<T>> {
  const { lab, host } = site;
  await site.shell(`set -e; umount ${site.repository}
    apt-get install --quiet --yes --no-install-recommends python3-libvirt e2fsprogs`);
  await copyFile(join(import.meta.dirname, 'year.py'), join(lab.sharedDirectory, 'year.py'));
  const other = process.env.BENCH_PROGRAM;
  if (other !== undefined) await cp(dirname(other), join(lab.sharedDirectory, 'other'), { recursive: true });
  const program = other === undefined ? ownProgram : `${sharedMountPoint}/other/${basename(other)}`;
  return async <T>(part: string, given: object): Promise<T> => {
    const start = performance.now();
    const stdin = JSON.stringify({ program, device: lab.devices.spare, ...given });
    const { exitCode, stdout, stderr } = await lab.run(
      host,
      ['python3', `${sharedMountPoint}/year.py`, part],
      {
        stdin,
      },
    );
    console.error(`${stderr}${part} took ${Math.round((performance.now() - start) / 1000)} s`);
    if (exitCode !== 0) throw new Error(`The part "${part}" has failed.`);
    return JSON.parse(stdout) as T;
  };
}
