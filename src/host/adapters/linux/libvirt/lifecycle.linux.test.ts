import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { reasonOf } from './failures.ts';
import { Lifecycle } from './lifecycle.ts';
import { destroyVm } from './processes/destroy.ts';
import { uuidOfCommand } from './processes/processes.ts';
import { writeNvram, writeTpm } from './state-files/stateFiles.ts';
import { parseSwtpmNames } from './state-files/swtpmOwner.ts';
import { Virsh } from './virsh.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const other = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';
const xml = (name: string): string => `<domain><name>${name}</name><uuid>${uuid}</uuid></domain>`;
const ok: RunResult = { code: 0, stdout: '', stderr: '' };
const failed = (stderr: string): RunResult => ({ code: 1, stdout: '', stderr });

/** Also deletes an old memory image on this host, and turns autostart off. */
const defining = new RegExp(`^define \\S+; managedsave-remove ${uuid}; autostart ${uuid} --disable$`);

/** virsh with these answers by subcommand. Records what it was asked. */
function scripted(answers: Record<string, RunResult | (() => RunResult)>): {
  runner: Runner;
  asked: string[][];
} {
  const asked: string[][] = [];
  const run: Runner['run'] = async (argv) => {
    const args = argv.slice(3);
    asked.push(args);
    const answer = answers[args[0] ?? ''] ?? answers[(args[0] ?? '').split(' ', 1)[0] ?? ''] ?? ok;
    return typeof answer === 'function' ? answer() : answer;
  };
  const must: Runner['must'] = async (argv) => (await run(argv)).stdout;
  return { runner: { run, must, follow: () => Promise.reject(new Error('not here')) as never }, asked };
}

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-libvirt-'));
});
afterEach(() => rm(folder, { recursive: true }));

const lifecycle = (runner: Runner): Lifecycle => new Lifecycle(runner, new Virsh(runner), folder);

describe('defining a VM', () => {
  it('passes its XML to virsh in a private file, which it deletes afterwards', async () => {
    let seen = '';
    let mode = 0;
    const { runner, asked } = scripted({});
    const run: Runner['run'] = async (argv, options) => {
      const [, path] = /^define ([^;]+)/.exec(argv[3] ?? '') ?? [];
      if (path !== undefined) {
        seen = await readFile(path, 'utf8');
        mode = (await stat(path)).mode & 0o777;
      }
      return runner.run(argv, options);
    };
    await lifecycle({ ...runner, run }).define(uuid, { xml: xml('vm'), tpm: [] });
    expect(seen).toBe(xml('vm'));
    expect(mode).toBe(0o600);
    expect(await readdir(folder)).toEqual([]);
    expect(asked.map(([command]) => command)).toEqual(['list', expect.stringMatching(defining)]);
  });

  it('refuses a name that another VM has', async () => {
    const { runner } = scripted({ list: { ...ok, stdout: `${other} vm\n` } });
    await expect(lifecycle(runner).define(uuid, { xml: xml('vm'), tpm: [] })).rejects.toMatchObject({
      kind: 'conflict',
    });
  });

  it('undefines it first if it has another name here', async () => {
    const { runner, asked } = scripted({
      list: () => ({ ...ok, stdout: asked.at(-1)?.includes('--all') === true ? `${uuid} old\n` : '' }),
      [`dumpxml ${uuid} --inactive --security-info`]: { ...ok, stdout: `${xml('old')}\n` },
    });
    const quiet: Runner['run'] = (argv, options) =>
      argv[1] === '--quiet'
        ? Promise.resolve({ ...ok, stdout: `${xml('old')}\n` })
        : runner.run(argv, options);
    await lifecycle({ ...runner, run: quiet }).define(uuid, { xml: xml('new'), tpm: [] });
    const commands = asked.map(([command]) => command).filter((command) => command !== 'list');
    expect(commands).toEqual(['undefine', expect.stringMatching(defining)]);
  });

  it('keeps the former definition if libvirt does not accept the new one', async () => {
    let defined = 'old';
    const { runner } = scripted({
      list: { ...ok, stdout: `${uuid} vm\n` },
      undefine: () => {
        defined = 'none';
        return ok;
      },
    });
    const run: Runner['run'] = async (argv, options) => {
      if (argv.includes('--all')) return { ...ok, stdout: `${uuid} vm\n` };
      if (argv.includes('list')) return ok;
      if (argv.join(' ').includes('dumpxml')) return { ...ok, stdout: `${xml('old')}\n` };
      const [, path] = /define ([^;]+);/.exec(argv.join(' ')) ?? [];
      if (path === undefined) return await runner.run(argv, options);
      const text = await readFile(path, 'utf8');
      if (text.includes('new')) return failed('error: unsupported configuration: no such machine\n');
      defined = 'old';
      return ok;
    };
    const defining = lifecycle({ ...runner, run }).define(uuid, { xml: xml('new'), tpm: [] });
    await expect(defining).rejects.toMatchObject({ kind: 'invalid-input' });
    expect(defined).toBe('old');
  });

  it('reports what libvirt does not accept', async () => {
    const { runner } = scripted({
      define: failed(
        `error: Failed to define domain from /x\nerror: unsupported configuration: no such machine\n\nerror: failed to get domain '${uuid}'\n`,
      ),
    });
    await expect(lifecycle(runner).define(uuid, { xml: xml('vm'), tpm: [] })).rejects.toMatchObject({
      info: { kind: 'invalid-input', message: 'no such machine' },
    });
    expect(await readdir(folder)).toEqual([]);
  });
});

describe('forgetting a VM that another host has', () => {
  it.each([
    ['deletes the copies here of its UEFI variables and TPM state', false, ['--nvram']],
    ['keeps them if they are on shared storage', true, ['--keep-nvram', '--keep-tpm']],
  ])('%s', async (_case, isShared, expected) => {
    const nvram = '<os><nvram>/var/lib/libvirt/qemu/nvram/vm_VARS.fd</nvram></os>';
    const tpm = "<devices><tpm><backend type='emulator'/></tpm></devices>";
    const moved = xml('vm').replace('</domain>', `${nvram}${tpm}\n</domain>`);
    const { runner, asked } = scripted({
      list: () => ({ ...ok, stdout: asked.at(-1)?.includes('--all') === true ? `${uuid} vm\n` : '' }),
    });
    const run: Runner['run'] = (argv, options) =>
      argv[1] === '--quiet' ? Promise.resolve({ ...ok, stdout: `${moved}\n` }) : runner.run(argv, options);
    const virsh = new Virsh({ ...runner, run });
    await new Lifecycle(runner, virsh, folder, undefined, async () => isShared).undefine(uuid);
    const undefine = asked.find(([command]) => command === 'undefine') ?? [];
    expect(undefine.filter((option) => /nvram|tpm/.test(option))).toEqual(expected);
  });
});

describe('starting a VM', () => {
  it("reports QEMU's own reason", async () => {
    const { runner } = scripted({
      start: failed(
        "error: Failed to start domain 'vm'\nerror: internal error: process exited while connecting to monitor: " +
          '2026-11-25T22:11:51.123456Z qemu-system-x86_64: -blockdev {}: Failed to get "write" lock\nIs another process using the image [/srv/vm]?\n',
      ),
    });
    await expect(lifecycle(runner).start(uuid)).rejects.toMatchObject({
      info: {
        kind: 'tool-failed',
        message:
          'qemu-system-x86_64: Failed to get "write" lock. Is another process using the image [/srv/vm]?',
      },
    });
  });

  it('accepts a VM that is already running', async () => {
    const { runner } = scripted({
      start: failed('error: Domain is already active\n'),
      list: { ...ok, stdout: `${uuid} vm\n` },
    });
    await expect(lifecycle(runner).start(uuid)).resolves.toBeUndefined();
  });
});

describe('the guest agent', () => {
  it.each<[string, RunResult, boolean | null]>([
    ['answers', ok, true],
    ['is not configured', failed('error: argument unsupported: QEMU guest agent is not configured'), null],
    [
      'is not connected',
      failed('error: Guest agent is not responding: QEMU guest agent is not connected'),
      false,
    ],
  ])('%s', async (_case, answer, expected) => {
    expect(await lifecycle(scripted({ 'qemu-agent-command': answer }).runner).agentAnswers(uuid)).toBe(
      expected,
    );
  });
});

describe('destroying a VM', () => {
  const notRunning = failed(
    "error: Failed to destroy domain 'vm'\nerror: Requested operation is not valid: domain is not running",
  );
  const noDaemon = failed('error: failed to connect to the hypervisor');
  const busy = failed('error: Timed out during operation: cannot acquire state change lock');
  const cutOff = failed('error: End of file while reading data: Input/output error');
  let restarts = 0;
  beforeEach(() => {
    restarts = 1;
  });
  it.each<[string, RunResult | (() => RunResult), number, 'off' | 'unsure' | 'stuck', number[]]>([
    ['was running', ok, 0, 'off', []],
    ['was off', notRunning, 0, 'off', []],
    ['has no daemon', noDaemon, 0, 'off', []],
    ['has no daemon, but a process', noDaemon, 1, 'off', [42]],
    ['may be about to start', busy, 0, 'unsure', []],
    ['hangs in libvirt with its process', busy, 1, 'off', [42]],
    ['had its daemon restarted', () => (restarts-- > 0 ? cutOff : notRunning), 0, 'off', []],
    ['has a daemon that ends', () => (restarts-- > 0 ? cutOff : noDaemon), 0, 'off', []],
    ['cannot be asked about', cutOff, 0, 'unsure', []],
    ['has a process that does not die', busy, Number.POSITIVE_INFINITY, 'stuck', [42]],
  ])('that %s', async (_case, answer, looks, expected, killed) => {
    const { runner } = scripted({ destroy: answer });
    const kills: number[] = [];
    let left = looks;
    let now = 0;
    const kernel = {
      processes: async () =>
        left-- > 0
          ? [
              { pid: 42, uuid },
              { pid: 7, uuid: other },
            ]
          : [{ pid: 7, uuid: other }],
      kill: (pid: number) => void kills.push(pid),
    };
    const clock = {
      now: () => now,
      elapsed: () => now,
      sleep: async (ms: number) => {
        now += ms;
      },
    };
    const end = destroyVm(uuid, { runner, virsh: new Virsh(runner), kernel, clock }).then(
      () => 'off',
      ({ kind }: { kind: string }) => (kind === 'timeout' ? 'unsure' : 'stuck'),
    );
    expect(await end).toBe(expected);
    expect(kills).toEqual(killed);
  });
});

it('a VM that takes a moment to end is off, even if the clock is set ahead meanwhile', async () => {
  const { runner } = scripted({ destroy: ok });
  let [left, elapsed, ahead] = [3, 0, 0];
  const kernel = {
    processes: async () => (left-- > 0 ? [{ pid: 42, uuid }] : []),
    kill: () => undefined,
  };
  const clock = {
    now: () => elapsed + ahead,
    elapsed: () => elapsed,
    sleep: async (ms: number) => {
      elapsed += ms;
      ahead = 3_600_000;
    },
  };
  await destroyVm(uuid, { runner, virsh: new Virsh(runner), kernel, clock });
  expect(elapsed).toBeLessThan(1000);
});

describe('files that belong to a definition', () => {
  it('replaces a copy of NVRAM that only this host has, but not NVRAM on shared storage', async () => {
    const local = join(folder, 'nvram');
    await writeNvram(join(local, 'vm.fd'), Buffer.from('new'), local);
    await writeNvram(join(local, 'vm.fd'), Buffer.from('newer'), local);
    expect(await readFile(join(local, 'vm.fd'), 'utf8')).toBe('newer');
    expect((await stat(join(local, 'vm.fd'))).mode & 0o777).toBe(0o600);
    const shared = join(folder, 'vm.fd');
    const write = () => writeNvram(shared, Buffer.from('copy'), local, async (path) => path === folder);
    await write();
    await writeFile(shared, 'the VM wrote here');
    await write();
    expect(await readFile(shared, 'utf8')).toBe('the VM wrote here');
    await writeNvram(join(local, 'vm.fd'), undefined, local);
    expect(await readdir(local)).toEqual([]);
  });

  it('replaces NVRAM in a folder of its own, which it creates on another host', async () => {
    const path = join(folder, 'vm/firmware/ledger.fd');
    for (const text of ['of the first failover', 'of the second']) {
      await writeNvram(path, Buffer.from(text), join(folder, 'nvram'));
      expect(await readFile(path, 'utf8')).toBe(text);
    }
    await writeNvram(path, undefined, join(folder, 'nvram'));
    expect(await readFile(path, 'utf8')).toBe('of the second');
  });

  it('replaces the state of a TPM as a whole', async () => {
    const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
    const file = (path: string) => [{ path, bytes: Buffer.from(path) }];
    await writeTpm(uuid, file('tpm2/old'), owner, folder);
    await writeTpm(uuid, file('tpm2/tpm2-00.permall'), owner, folder);
    expect(await readdir(join(folder, uuid, 'tpm2'))).toEqual(['tpm2-00.permall']);
    expect(await readdir(folder)).toEqual([uuid]);
    await writeTpm(uuid, [], owner, folder);
    expect(await readdir(folder)).toEqual([]);
  });

  it.each([
    ['', 'tss', 'tss'],
    ['#swtpm_user = "x"\nswtpm_user = "root"\n', 'root', 'tss'],
    ['swtpm_user="+0"\nswtpm_group = 107', '+0', '107'],
  ])('belong to the user set in qemu.conf: %j', (config, user, group) => {
    expect(parseSwtpmNames(config)).toEqual({ user, group });
  });
});

describe('tool output', () => {
  it.each([
    [`/usr/bin/qemu-system-x86_64\0-name\0guest=vm\0-uuid\0${uuid}\0-S\0`, uuid],
    [`/usr/libexec/qemu-kvm\0-uuid\0${uuid.toUpperCase()}\0`, uuid],
    ['qemu-img\0create\0', undefined],
    [`grep\0-uuid\0${uuid}\0`, undefined],
    ['', undefined],
  ])('recognises whether %j is a VM', (command, expected) => {
    expect(uuidOfCommand(command)).toBe(expected);
  });

  it('uses the second error of virsh as the reason', () => {
    expect(
      reasonOf("error: Failed to start domain 'vm'\nerror: Cannot access storage file '/x': No such file\n"),
    ).toBe("Cannot access storage file '/x': No such file");
    expect(reasonOf('error: Domain not found\n')).toBe('Domain not found');
  });
});
