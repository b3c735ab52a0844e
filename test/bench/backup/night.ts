import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupJob } from '../../../src/contract/backups/backup.ts';
import type { BackupsSection, BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import { backupDefaults } from '../../../src/contract/backups/defaults.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { HostStatus } from '../../../src/contract/host-api/hostState.ts';
import { minuteMs } from '../../../src/util/units.ts';
import type { BackupSite } from '../../lab/backup/site.ts';
import { sharedMountPoint } from '../../lab/names.ts';
import { LabConsole } from '../../support/labConsole.ts';
import { waitUntil } from '../../support/progress.ts';
import type { BenchHost, BenchVm } from './benchHost.ts';
import { inRounds, median, rotated, rounded } from './figures.ts';

const count = 20;
const diskMib = 512;
const dataMib = 128;

/** One job of a single host backs up 1 % of changes in many small VMs. virtnbdbackup takes them in turn. */
export async function night(host: BenchHost): Promise<object> {
  const { site } = host;
  await setUpAlone(site);
  const vms = await inRounds((index) => addVm(host, `small-${index}`), count);
  const job = new Job(site, await host.repository('night'));
  const folder = `${site.repository}/in-turn`;
  const inTurn = async (level: string): Promise<number> => {
    const commands = vms.map(({ name }) => `virtnbdbackup -d ${name} -l ${level} -o ${folder}/${name}`);
    return (await host.rival(commands.join('\n'), folder)).seconds;
  };
  await site.shell(`mkdir ${folder}`);
  // The first backups are not measured.
  await job.run(0);
  await inTurn('full');
  const nights = await inRounds(async (round) => {
    for (const vm of vms) await host.change(vm, 0.01);
    const took = { minime: 0, virtnbdbackup: 0 };
    for (const name of rotated(['minime', 'virtnbdbackup'] as const, round)) {
      await host.settle();
      took[name] = await (name === 'minime' ? job.run(backupDefaults.limit) : inTurn('inc'));
      console.error(`night, ${name}: ${rounded(took[name])} s`);
    }
    return took;
  });
  return {
    night_ratio: median(nights.map((one) => one.minime / one.virtnbdbackup)),
    night_s: {
      minime: median(nights.map((one) => one.minime)),
      virtnbdbackup: median(nights.map((one) => one.virtnbdbackup)),
    },
    night_vms: { count, disk_mib: diskMib, data_mib: dataMib },
  };
}

export async function setUpAlone({ lab, host }: BackupSite): Promise<void> {
  const console_ = await LabConsole.open(lab);
  try {
    await console_.addHosts();
    const { operationId } = await console_.call('deploy.alone', { hostId: console_.hostIds.get(host) ?? '' });
    const { error } = await console_.finished(operationId);
    if (error !== undefined) throw new MinimeError(error);
  } finally {
    await console_.close();
  }
}

/** It stays paused, since an emulated guest would use the processor. */
async function addVm(host: BenchHost, name: string): Promise<BenchVm> {
  const [image, uuid] = [`${sharedMountPoint}/${name}.qcow2`, crypto.randomUUID()];
  await host.makeImage(image, diskMib, dataMib);
  const xml = `<domain type='qemu'><name>${name}</name><uuid>${uuid}</uuid><memory unit='MiB'>64</memory>
    <os><type arch='x86_64' machine='q35'>hvm</type></os>
    <devices><disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/><source file='${image}'/><target dev='vda' bus='virtio'/>
    </disk></devices></domain>`;
  await host.site.shell(
    `set -e; echo "${xml}" >/run/small.xml; virsh define /run/small.xml; virsh start ${name} --paused`,
  );
  return { name, uuid, image, disk: 0, dataMib };
}

/** A job with the console's defaults. It becomes due when its time is moved to the present minute. */
class Job {
  readonly #site: BackupSite;
  readonly #folder: string;
  #endedAt = 0;

  constructor(site: BackupSite, folder: string) {
    this.#site = site;
    this.#folder = folder;
  }

  /** Resolves with the seconds from the agent's look at what is due to the end of the last backup. */
  async run(limit: number): Promise<number> {
    // Its time must be after the last restore points.
    await sleep(Math.max(0, Math.ceil(this.#endedAt / minuteMs) * minuteMs - Date.now()) + 100);
    await this.#site.shell('touch /run/night');
    const toldAt = await this.#makeDue(limit);
    // Asking the agent all the time would take the processor from it.
    const published = (): Promise<string> =>
      this.#site.shell(
        `for each in ${this.#folder}/*/*/manifest.json; do [ ! $each -nt /run/night ] || printf x; done`,
      );
    let marks = '';
    const areAllThere = async (): Promise<boolean> => {
      marks = await published();
      return marks.length >= count;
    };
    await waitUntil('each VM has a new restore point', areAllThere, {
      state: () => marks,
      pause: () => sleep(2000),
    });
    const { editedAt = Number.NaN } = await this.#section();
    let done: BackupTask[] = [];
    await waitUntil('all backups have ended', async () => {
      const { tasks } = await this.#section();
      done = tasks.filter(
        ({ kind, state, askedAt }) => kind === 'back-up' && state === 'done' && askedAt >= editedAt,
      );
      return done.length === count;
    });
    this.#endedAt = Math.max(...done.map(({ endedAt = Number.NaN }) => endedAt));
    // It may have looked by itself just before.
    return (this.#endedAt - Math.min(toldAt, ...done.map(({ askedAt }) => askedAt))) / 1000;
  }

  /** Also tells the agent, as the console does: by itself it looks once a minute. Resolves with that time. */
  async #makeDue(limit: number): Promise<number> {
    const site = this.#site;
    const job: BackupJob = {
      name: 'Nightly',
      repository: 'Backups',
      vms: { kind: 'named', pattern: 'small-*' },
      schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: [(await site.shell('date +%H:%M')).trim()] },
      retention: backupDefaults.retention,
      prunesOthers: false,
      limit,
      verify: 'blocks',
    };
    const settings = { repositories: [{ name: 'Backups', folder: this.#folder }], jobs: [job] };
    const stdin = JSON.stringify({ revision: (await this.#section()).revision, settings });
    const call = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'backup.due', params: {} });
    // The end of its input would cancel the call.
    const script = `out=$(mktemp)
      { vmcl backup settings --set >&2; date +%s%3N >/run/told; printf %s "$0"
        until grep -q '"id":1' $out; do sleep 0.2; done; } | vmcl serve >$out
      grep -q '"result"' $out || { cat $out; exit 1; }; cat /run/told`;
    const argv = ['bash', '-eo', 'pipefail', '-c', script, `Content-Length: ${call.length}\r\n\r\n${call}`];
    return Number(await site.lab.exec(site.host, argv, { stdin }));
  }

  async #section(): Promise<BackupsSection> {
    const { backups } = (JSON.parse(await this.#site.shell('vmcl status --json')) as HostStatus).sections;
    if (backups === undefined) throw new Error('the host reports no backups');
    return backups;
  }
}
