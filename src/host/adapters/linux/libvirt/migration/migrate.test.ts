import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostConfig } from '../../../../../contract/host-api/manifest.ts';
import type { Clock } from '../../../../ports/clock.ts';
import { NotConverging } from '../../../../ports/hypervisor.ts';
import type { Runner, RunResult } from '../../../../ports/runner.ts';
import { Virsh } from '../virsh.ts';
import { parseJobInfo, percentOf } from './jobInfo.ts';
import { cachesAreOff, Migration } from './migrate.ts';
import { migrationFailure } from './migrationFailure.ts';
import { dispatchSshConfig } from './migrationRoute.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const idle = 'Job type: 0\n\n';
const sending = (processed: number, remaining: number): string =>
  `Job type: 2\n\noperation: 5\ntime_elapsed: 10\ndata_total: 1000\ndata_processed: ${processed}\ndata_remaining: ${remaining}\n`;
/** One look for each pass over 100 pages, all of which the guest has changed again. */
const busy = (passes: number): string[] =>
  Array.from(
    { length: passes },
    (_, pass) =>
      `${sending(pass + 1, 500)}memory_remaining: 409600\nmemory_constant: 1\nmemory_normal: ${100 * pass}\nmemory_page_size: 4096\nauto_converge_throttle: 99\n`,
  );
const ok = (stdout = ''): RunResult => ({ code: 0, stdout, stderr: '' });
const failed = (stderr: string): RunResult => ({ code: 1, stdout: '', stderr });
const dispatch = { port: 7790, hosts: { n1: ['10.0.1.1'], n2: ['10.0.1.2', '10.0.2.2'] } };

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-migrate-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Time passes only during `sleep`. */
class Steps implements Clock {
  time = 0;
  onSleep: () => void = () => undefined;
  now = (): number => this.time;
  elapsed = (): number => this.time;
  sleep = async (ms: number): Promise<void> => {
    this.time += ms;
    await new Promise((resolve) => setImmediate(resolve));
    this.onSleep();
  };
}

/** A scripted libvirt: `migrate` runs until the script ends it. */
class ScriptedLibvirt {
  readonly clock = new Steps();
  readonly migrations: string[][] = [];
  jobs = [idle];
  /** XML of the current backup job, if any. */
  backup: string | undefined;
  aborts = 0;
  xml = "<domain><devices><disk><source file='/a'/></disk></devices></domain>";
  /** Disks that are being copied out of a restore point. */
  pulls = new Set<string>();
  silent = new Set<string>();
  /** Addresses whose migration ports a firewall blocks. */
  blocked = new Set<string>();
  /** The links that Corosync finds up. */
  links = [0, 1];
  settings = { speed: 8796093022207, maxdowntime: 300 };
  readonly changes: string[] = [];
  qemu = '7.2.22';
  #end: (result: RunResult) => void = () => undefined;
  readonly migration: Migration;

  constructor(private readonly onMigrate: (end: (result: RunResult) => void, argv: string[]) => void) {
    const runner: Runner = {
      run: (argv, options) => this.#run(argv.slice(3), options?.signal),
      must: async (argv) => (await this.#run(argv.slice(3))).stdout,
      follow: () => Promise.reject(new Error('not here')) as never,
    };
    this.migration = new Migration({
      runner,
      virsh: new Virsh(runner),
      config: () => Promise.resolve({ nodeName: 'n1', dispatch } as unknown as HostConfig),
      clock: this.clock,
      runFolder: folder,
      reach: async (address, port) => {
        if (port === dispatch.port) return this.silent.has(address) ? 'blocked' : 'open';
        return this.blocked.has(address) ? 'blocked' : 'refused';
      },
      network: { connectedLinks: async () => [this.links], cardsTo: async (name) => [{ name, mbit: 1000 }] },
    });
  }

  #run(args: string[], signal?: AbortSignal): Promise<RunResult> {
    switch (args[0] ?? '') {
      case 'domjobinfo':
        return Promise.resolve(ok(this.jobs.length > 1 ? this.jobs.shift() : this.jobs[0]));
      case 'domjobabort':
        this.aborts += 1;
        this.backup = undefined;
        this.#end(failed("error: operation aborted: job 'migration out' canceled by client"));
        return Promise.resolve(ok());
      case 'migrate-getspeed':
        return Promise.resolve(ok(`${this.settings.speed}\n\n`));
      case 'migrate-getmaxdowntime':
        return Promise.resolve(ok(`${this.settings.maxdowntime}\n\n`));
      case 'migrate-setspeed':
      case 'migrate-setmaxdowntime':
        this.changes.push(`${args[0]?.replace('migrate-set', '')} ${args[2]}`);
        return Promise.resolve(ok());
      case 'backup-dumpxml':
        return Promise.resolve(
          this.backup === undefined
            ? failed('error: Domain backup job id not found: no domain backup job present')
            : ok(this.backup),
        );
      case 'version':
        return Promise.resolve(ok(`Running hypervisor: QEMU ${this.qemu}\n`));
      case 'dumpxml':
        return Promise.resolve(ok(this.xml));
      case 'blockjob':
        if (args[3] === '--abort') this.pulls.delete(args[2] ?? '');
        return Promise.resolve(
          ok(this.pulls.has(args[2] ?? '') ? ' type=Block Pull\n cur=1\n end=2\n' : '\n'),
        );
      case 'migrate':
        this.migrations.push(args);
        return new Promise((resolve, reject) => {
          this.#end = resolve;
          signal?.addEventListener('abort', () => reject(new Error('killed')));
          this.onMigrate(resolve, args);
        });
      default:
        return Promise.reject(new Error(`unexpected: ${args.join(' ')}`));
    }
  }
}

describe('a live migration', () => {
  it('passes host, options and addresses, and keeps the definition', async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    await libvirt.migration.migrate(uuid, 'n2');
    expect(libvirt.migrations).toEqual([
      [
        ...['migrate', uuid],
        'qemu+ssh://root@n2:7790/system?command=%2Fusr%2Flib%2Fminime%2Fdispatch-ssh&proxy=native',
        ...[
          '--live',
          '--persistent',
          '--auto-converge',
          '--auto-converge-increment',
          '20',
          '--abort-on-error',
        ],
        ...['--migrateuri', 'tcp://10.0.2.2', '--listen-address', '10.0.2.2'],
      ],
    ]);
  });

  it('avoids a link whose migration ports are blocked, unless all seem to be', async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    for (const address of ['10.0.2.2', '10.0.1.2']) {
      libvirt.blocked.add(address);
      await libvirt.migration.migrate(uuid, 'n2');
    }
    expect(libvirt.migrations.map((args) => args[args.indexOf('--listen-address') + 1])).toEqual([
      '10.0.1.2',
      '10.0.2.2',
    ]);
  });

  it('gets a limit when Corosync moves to its link', async () => {
    const libvirt = new ScriptedLibvirt((end) => {
      libvirt.links = [1];
      libvirt.clock.onSleep = () => {
        if (libvirt.jobs.length === 1) end(ok());
      };
    });
    libvirt.jobs = [idle, ...busy(4), idle];
    await libvirt.migration.migrate(uuid, 'n2');
    expect(libvirt.changes.filter((change) => change.startsWith('speed'))).toEqual(['speed 71']);
  });

  it('divides its limit among the disks that it copies', async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    libvirt.links = [1];
    const disks = ['vda', 'vdb'].map((target) => ({ target, path: `/${target}`, overlay: `/${target}.top` }));
    const devices = disks.map(
      ({ target, overlay }) => `<disk><source file='${overlay}'/><target dev='${target}'/></disk>`,
    );
    libvirt.xml = `<domain><name>web</name><uuid>${uuid}</uuid><devices>${devices.join('')}</devices></domain>`;
    await libvirt.migration.migrate(uuid, 'n2', { overlays: { mark: uuid, disks } });
    expect(libvirt.migrations[0]?.slice(-2)).toEqual(['--bandwidth', '35']);
  });

  it('that does not converge gets longer pauses, is given up, and leaves the settings as they were', async () => {
    const libvirt = new ScriptedLibvirt(() => undefined);
    libvirt.links = [1];
    libvirt.jobs = [idle, ...busy(30)];
    const error: unknown = await libvirt.migration.migrate(uuid, 'n2').catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(NotConverging);
    expect(error).toMatchObject({ info: { remedy: expect.stringContaining('second heartbeat link') } });
    expect(libvirt.changes).toEqual([500, 1000, 2000, 300].map((ms) => `maxdowntime ${ms}`));
    expect(libvirt.aborts).toBe(1);
  });

  it('keeps a lower speed and a longer pause that an admin has set', async () => {
    const libvirt = new ScriptedLibvirt(() => undefined);
    libvirt.links = [1];
    libvirt.settings = { speed: 10, maxdowntime: 5000 };
    libvirt.jobs = [idle, ...busy(30)];
    await expect(libvirt.migration.migrate(uuid, 'n2')).rejects.toBeInstanceOf(NotConverging);
    expect(libvirt.migrations[0]).not.toContain('--bandwidth');
    expect(libvirt.changes).toEqual([]);
  });

  it("uses Corosync's link with a limit if the other does not answer", async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    libvirt.silent.add('10.0.2.2');
    await libvirt.migration.migrate(uuid, 'n2');
    expect(libvirt.migrations[0]?.slice(-4)).toEqual(['--listen-address', '10.0.1.2', '--bandwidth', '71']);
    expect(await readFile(join(folder, 'dispatch-ssh.conf'), 'utf8')).toContain(
      'Host n2\n  HostName 10.0.1.2\n  HostKeyAlias n2\n',
    );
    libvirt.silent.add('10.0.1.2');
    await expect(libvirt.migration.migrate(uuid, 'n2')).rejects.toMatchObject({ kind: 'unreachable' });
    await expect(libvirt.migration.migrate(uuid, 'n7')).rejects.toMatchObject({ kind: 'unsupported' });
  });

  it('reports its progress, which never goes backwards', async () => {
    const libvirt = new ScriptedLibvirt((end) => {
      libvirt.clock.onSleep = () => {
        if (libvirt.jobs.length === 1) end(ok());
      };
    });
    libvirt.jobs = [idle, sending(100, 900), sending(600, 400), sending(900, 600), sending(1400, 100), idle];
    const seen: number[] = [];
    await libvirt.migration.migrate(uuid, 'n2', { onProgress: (percent) => seen.push(percent) });
    expect(seen).toEqual([10, 60, 90]);
  });

  it('is cancelled through libvirt, not by killing its client', async () => {
    const abort = new AbortController();
    const libvirt = new ScriptedLibvirt(() => abort.abort());
    libvirt.jobs = [idle, sending(1, 999)];
    const moving = libvirt.migration.migrate(uuid, 'n2', { signal: abort.signal });
    await expect(moving).rejects.toMatchObject({ kind: 'cancelled' });
    expect(libvirt.aborts).toBe(1);
  });

  it('is aborted when no more data is transferred', async () => {
    const libvirt = new ScriptedLibvirt(() => undefined);
    libvirt.jobs = [idle, sending(1, 999)];
    await expect(libvirt.migration.migrate(uuid, 'n2')).rejects.toMatchObject({
      kind: 'tool-failed',
      message: 'No more data reached the other host.',
    });
    expect(libvirt.clock.time).toBeGreaterThan(60_000);
    expect(libvirt.clock.time).toBeLessThan(65_000);
  });

  it('does not start while another one is in progress', async () => {
    const libvirt = new ScriptedLibvirt(() => undefined);
    libvirt.jobs = [sending(1, 999)];
    await expect(libvirt.migration.migrate(uuid, 'n2')).rejects.toMatchObject({ kind: 'busy' });
    expect(libvirt.migrations).toEqual([]);
  });

  it('stops copying disks out of a restore point, which the other host continues', async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    const below = `<backingStore><source file='/r/${uuid}/2026-12-17T02-00-00Z/vda.raw'/></backingStore>`;
    libvirt.xml =
      `<domain><name>web</name><uuid>${uuid}</uuid><devices>` +
      `<disk><target dev='vda'/>${below}</disk><disk><target dev='vdb'/></disk></devices></domain>`;
    libvirt.pulls.add('vda').add('vdb');
    await libvirt.migration.migrate(uuid, 'n2');
    expect([...libvirt.pulls]).toEqual(['vdb']);
    expect(libvirt.migrations).toHaveLength(1);
  });

  it('ends a backup by Minime, but not one by another program', async () => {
    const libvirt = new ScriptedLibvirt((end) => end(ok()));
    libvirt.jobs = ['Job type: 2\n\noperation: 9\n', idle];
    libvirt.backup = "<domainbackup><server socket='/run/minime-backup-1.sock'/></domainbackup>";
    await libvirt.migration.migrate(uuid, 'n2');
    expect(libvirt.aborts).toBe(1);
    expect(libvirt.migrations).toHaveLength(1);

    libvirt.jobs = ['Job type: 2\n\noperation: 9\n'];
    libvirt.backup = "<domainbackup><server socket='/run/virtnbdbackup.1'/></domainbackup>";
    await expect(libvirt.migration.migrate(uuid, 'n2')).rejects.toMatchObject({ kind: 'busy' });
    expect(libvirt.aborts).toBe(1);
  });
});

describe('disks on storage that libvirt does not recognise as shared', () => {
  const refusal = 'error: Unsafe migration: Migration without shared storage is unsafe';
  const suspicious = (): ScriptedLibvirt =>
    new ScriptedLibvirt((end, argv) => end(argv.includes('--unsafe') ? ok() : failed(refusal)));

  it('count as shared if that was proved', async () => {
    const libvirt = suspicious();
    await libvirt.migration.migrate(uuid, 'n2', { sharedDisks: true });
    expect(libvirt.migrations.map((argv) => argv.includes('--unsafe'))).toEqual([false, true]);
  });

  it('do not count as shared if it was not proved', async () => {
    await expect(suspicious().migration.migrate(uuid, 'n2')).rejects.toMatchObject({
      message: 'It is not certain that n2 reaches the same disks.',
    });
  });

  it('do not count as shared if an old QEMU could read stale data there', async () => {
    const libvirt = suspicious();
    libvirt.qemu = '3.1.0';
    await expect(libvirt.migration.migrate(uuid, 'n2', { sharedDisks: true })).rejects.toMatchObject({
      kind: 'tool-failed',
    });
  });

  it('are safe with an old QEMU only without host caching', () => {
    const disk = (inner: string): string => `<domain><devices><disk>${inner}</disk></devices></domain>`;
    expect(cachesAreOff(disk("<driver cache='none'/><source file='/a'/>"))).toBe(true);
    expect(cachesAreOff(disk("<driver cache='writeback'/><source file='/a'/>"))).toBe(false);
    expect(cachesAreOff(disk("<source file='/a'/>"))).toBe(false);
    expect(cachesAreOff(disk("<source file='/a'/><readonly/>"))).toBe(true);
  });
});

describe('libvirt output', () => {
  // Output of libvirt 9.0 on Debian 12.
  it.each([
    ["error: Cannot get interface MTU on 'vmbr0': No such device", 'n2 has no network bridge vmbr0.'],
    [
      'error: Operation not supported: Cannot use direct socket mode for ssh transport',
      'The settings of libvirt on this host forbid connecting to n2.',
    ],
    [
      "error: End of file while reading data: virt-ssh-helper: cannot connect to '/var/run/libvirt/libvirt-sock': Failed to connect socket to '/var/run/libvirt/libvirt-sock': No such file or directory: Input/output error",
      'libvirt on n2 does not answer.',
    ],
    [
      'error: internal error: process exited while connecting to monitor: 2026-02-03T04:05:06.7Z qemu-system-x86_64: -blockdev {"driver":"file"}: Could not open \'/vms/web.qcow2\': Permission denied',
      'n2 cannot open /vms/web.qcow2.',
    ],
    [
      "error: Cannot access storage file '/vms/web.qcow2' (as uid:64055, gid:64055): Permission denied",
      'n2 cannot open /vms/web.qcow2.',
    ],
    [
      'error: Cannot recv data: root@n2: Permission denied (publickey).: Connection reset by peer',
      'n2 does not let a VM be moved to it.',
    ],
    ['error: cannot bind the port: Permission denied', 'cannot bind the port: Permission denied'],
    [
      "error: operation failed: job 'migration out' failed: Unable to write to socket: Bad file descriptor",
      "job 'migration out' failed: Unable to write to socket: Bad file descriptor",
    ],
  ])('%s', (stderr, message) => {
    expect(migrationFailure('n2', failed(stderr)).info).toMatchObject({ kind: 'tool-failed', message });
  });

  it('is parsed for the progress of a job', () => {
    expect(parseJobInfo(idle)).toEqual({ job: 'none' });
    expect(parseJobInfo(sending(5, 990))).toEqual({
      job: 'migration-out',
      total: 1000,
      processed: 5,
      remaining: 990,
    });
    expect(percentOf({ job: 'migration-out', total: 1000, remaining: 0 })).toBe(99);
    expect(percentOf({ job: 'migration-out', total: 1000, remaining: 1100 })).toBe(0);
    expect(percentOf({ job: 'migration-out' })).toBeUndefined();
  });
});

it("uses the cluster's host names and never prompts", () => {
  const config = dispatchSshConfig(dispatch, {});
  expect(config).toMatch(/^Host n1\n {2}HostName 10\.0\.1\.1\n {2}HostKeyAlias n1\n/);
  expect(config).toContain('StrictHostKeyChecking yes');
  expect(config).toContain('BatchMode yes');
});
