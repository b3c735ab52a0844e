import { Recorder } from '../lab/backup/recorder.ts';
import { BackupSite } from '../lab/backup/site.ts';
import { quantile } from './quantile.ts';

const vm = 'recorder';
const mib = 2 ** 20;
/** By default 2 GiB, half of it data. Of a larger disk, a quarter is data. */
const diskMib = Number(process.env.BENCH_GIB ?? 2) * 1024;
const dataMib = Math.max(1024, diskMib / 4);
const rounds = Number(process.env.BENCH_ROUNDS ?? 3);
const disk = '/srv/vms/bench.qcow2';
const device = '/machine/peripheral/virtio-disk2/virtio-backend';
const others = '/srv/backup/others';
const restored = '/srv/vms/restored';
/** Its file system shares no blocks, so that each point has a list of hashes of its own. */
const chained = '/srv/vms/chained';

const diskXml = `
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='${disk}'/>
      <target dev='vdc' bus='virtio'/>
    </disk>`;

/** The share of the data that changes, in random pieces of 4 KiB. */
const changes = { incremental: 0.01, scattered: 0.05 } as const;
type Figures = Record<'full' | keyof typeof changes | 'restore', number>;

/** Shell commands. */
interface Rival {
  full: string;
  increment: string;
  restore: string;
}

/** Runs a shell command, and prints its seconds and the KiB of its largest process. virtnbdbackup brings Python. */
const timing = `
import os, resource, subprocess, sys, time
os.sync()
start = time.monotonic()
done = subprocess.run(['sh', '-c', *sys.argv[1:]], capture_output=True, text=True)
if done.returncode or '{"error"' in done.stdout: sys.exit(done.stdout + done.stderr)
print(time.monotonic() - start, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)`;

const rounded = (value: number): number => Math.round(100 * value) / 100;
const median = (values: number[]): number =>
  rounded(
    quantile(
      values.toSorted((one, other) => one - other),
      0.5,
    ),
  );

/**
 * Compares the wall time of Minime's backups with virtnbdbackup's: in turns on the same VM, with the same kinds of changes.
 * Also measures a large sparse disk, and how much backups slow down a guest that writes.
 */
export async function backupBench(): Promise<object> {
  const site = await BackupSite.open(
    'bbak',
    (line) => console.error(line),
    Math.ceil((3 * dataMib) / 1024) + 1,
  );
  try {
    await site.shell(`set -e
      apt-get install --quiet --yes --no-install-recommends virtnbdbackup
      dd if=/dev/urandom of=/srv/vms/data.raw bs=1M count=${dataMib} status=none
      truncate --size=${diskMib}M /srv/vms/data.raw
      qemu-img convert -O qcow2 /srv/vms/data.raw ${disk}
      rm /srv/vms/data.raw`);
    const guest = await Recorder.start(site.lab, site.host, vm, diskXml);
    return await new BackupBench(site, guest, (await site.shell(`virsh domuuid ${vm}`)).trim()).run();
  } finally {
    await site.lab.down();
  }
}

class BackupBench {
  readonly #site: BackupSite;
  readonly #guest: Recorder;
  readonly #uuid: string;
  /** Each change writes a different pattern than the last one. */
  #pattern = 0;
  #peakMb = 0;

  constructor(site: BackupSite, guest: Recorder, uuid: string) {
    this.#site = site;
    this.#guest = guest;
    this.#uuid = uuid;
  }

  /** The command by which the agent has a job's work done. */
  #work(name: string, params: object): string {
    return BackupSite.workCommand({
      name,
      params: { folder: this.#site.repository, vm: this.#uuid, ...params },
    });
  }

  #backUp(params: object = {}): string {
    return this.#work('back-up', {
      limit: 0,
      atOnce: 2,
      retention: { last: 3, days: 7, weeks: 4, months: 6, years: 0 },
      ...params,
    });
  }

  async run(): Promise<object> {
    const site = this.#site;
    // An emulated guest that writes uses a whole CPU core, and its writes would be counted as stored data.
    await site.shell(`virsh suspend ${vm}`);
    const [ours, theirs]: [(Figures & { stored: number })[], Figures[]] = [[], []];
    for (let round = 0; round < rounds; round++) {
      ours.push(
        await this.#measure({
          full: this.#backUp(),
          increment: this.#backUp(),
          restore: `node /srv/vms/vmcl.cjs backup restore ${vm} -r ${site.repository} --into ${restored}`,
        }),
      );
      const peakMb = this.#peakMb;
      theirs.push(
        await this.#measure({
          full: `virtnbdbackup -d ${vm} -l full -o ${others}`,
          increment: `virtnbdbackup -d ${vm} -l inc -o ${others}`,
          restore: `virtnbdrestore -a restore -i ${others} -o ${restored}`,
        }),
      );
      this.#peakMb = peakMb;
      await site.shell(
        `for name in $(virsh checkpoint-list ${vm} --name); do virsh checkpoint-delete ${vm} $name; done`,
      );
    }
    const medians = (all: Figures[]): Figures =>
      Object.fromEntries(
        ['full', ...Object.keys(changes), 'restore'].map((name) => [
          name,
          median(all.map((one) => one[name as keyof Figures])),
        ]),
      ) as Figures;
    const [minime, rival] = [medians(ours), medians(theirs)];
    const ratios = Object.entries(minime).map(([name, took]) => [
      `${name}_ratio`,
      rounded(took / rival[name as keyof Figures]),
    ]);
    return {
      bench: 'backup',
      ...Object.fromEntries(ratios),
      stored_ratio: median(ours.map(({ stored }) => stored)),
      guest_write_share: await this.#guestShare(),
      ...(await this.#sparse()),
      peak_mb: this.#peakMb,
      minime_s: minime,
      virtnbdbackup_s: rival,
    };
  }

  async #measure(rival: Rival): Promise<Figures & { stored: number }> {
    const site = this.#site;
    const full = await this.#timed(rival.full);
    const [changed, before] = [await this.#change(changes.incremental), await this.#used()];
    const incremental = await this.#timed(rival.increment);
    const stored = ((await this.#used()) - before) / changed;
    await this.#change(changes.scattered);
    const scattered = await this.#timed(rival.increment);
    await site.shell(`mkdir ${restored}`);
    const restore = await this.#timed(rival.restore);
    await site.shell(`rm -rf ${restored} ${others} ${site.repository}/${this.#uuid}`);
    const figures = { full, incremental, scattered, restore, stored };
    console.error(JSON.stringify(figures));
    return figures;
  }

  /** A change of 4 KiB, with 3 MiB of data on 2 TiB. */
  async #sparse(): Promise<object> {
    const site = this.#site;
    await site.shell(`set -e; virsh destroy ${vm}; rm ${disk}; qemu-img create -q -f qcow2 ${disk} 2T
      for at in 0 700G 2047G; do qemu-io -c "write -q -P 1 $at 1M" ${disk}; done
      virsh start ${vm} --paused`);
    await site.mustVmcl('init', chained, '--on-system-disk');
    const at = { folder: chained, exclude: [{ disk: 'vda' }, { disk: 'vdb' }] };
    const used = async (): Promise<number> => Number.parseInt(await site.shell(`du -sB1 ${chained}`), 10);
    await this.#timed(this.#backUp(at));
    const figures: { stored: number; backup: number; verify: number }[] = [];
    for (let round = 0; round < rounds; round++) {
      await this.#write([round]);
      const before = await used();
      const backup = await this.#timed(this.#backUp(at));
      const point = (await site.shell(`ls ${chained}/${this.#uuid} | tail -n 1`)).trim();
      const verify = await this.#timed(this.#work('verify', { folder: chained, point }));
      figures.push({ stored: ((await used()) - before) / mib, backup, verify });
    }
    return {
      sparse_stored_mib: median(figures.map(({ stored }) => stored)),
      sparse_backup_s: median(figures.map(({ backup }) => backup)),
      sparse_verify_s: median(figures.map(({ verify }) => verify)),
    };
  }

  /** Resolves with the number of changed bytes. */
  async #change(share: number): Promise<number> {
    const places = (dataMib * mib) / 4096;
    const chosen = new Set<number>();
    while (chosen.size < Math.round(places * share)) chosen.add(Math.floor(Math.random() * places));
    await this.#write([...chosen]);
    return chosen.size * 4096;
  }

  /** Writes pieces of 4 KiB through QEMU, as the guest would. */
  async #write(places: readonly number[]): Promise<void> {
    this.#pattern++;
    const lines = places.map(
      (place) =>
        `qemu-monitor-command ${vm} --hmp 'qemu-io -d ${device} "write -q -P ${this.#pattern} ${place * 4096} 4096"'`,
    );
    const said = await this.#site.lab.exec(this.#site.host, ['virsh', '--quiet'], {
      stdin: `${lines.join('\n')}\n`,
    });
    if (/error|failed/i.test(said)) throw new Error(`QEMU did not write: ${said.slice(0, 500)}`);
  }

  /** The guest's writes per second during a full backup with the default limit of jobs, divided by those without a backup. */
  async #guestShare(): Promise<number> {
    await this.#site.shell(`virsh resume ${vm}`);
    const rate = async (during: Promise<unknown>): Promise<number> => {
      const [start, before] = [performance.now(), await this.#guest.writes()];
      await during;
      return ((await this.#guest.writes()) - before) / (performance.now() - start);
    };
    const atRest = await rate(new Promise((resolve) => setTimeout(resolve, 10_000)));
    return rounded((await rate(this.#timed(this.#backUp({ limit: 100 })))) / atRest);
  }

  /** Bytes allocated on the repository's file system. */
  async #used(): Promise<number> {
    return Number(await this.#site.shell(`sync; df --output=used -B1 ${this.#site.repository} | tail -n 1`));
  }

  /** Seconds, measured on the host. They include the final sync: a backup that a power cut destroys does not count. */
  async #timed(command: string): Promise<number> {
    const said = await this.#site.lab.exec(this.#site.host, [
      'python3',
      '-c',
      timing,
      `sh -c "$0" && sync`,
      command,
    ]);
    const [seconds = 0, kib = 0] = said.split(' ').map(Number);
    this.#peakMb = Math.max(this.#peakMb, Math.round((kib * 1024) / 1e6));
    return seconds;
  }
}
