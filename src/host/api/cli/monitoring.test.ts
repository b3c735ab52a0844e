import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { acceptanceId } from '../../../health/coverage/risk.ts';
import { acknowledge } from '../../cluster/policy/acknowledged.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { alertRules } from '../monitoring/alertRules.ts';
import { keepTextfile, readMetrics, renewTextfile } from '../monitoring/textfile.ts';
import { sectionReaders } from '../sectionReaders.ts';
import { sparingReaders } from '../sparingReaders.ts';
import { exitCodes } from './exitCodes.ts';
import { runVmcl } from './run.ts';

let root: string;
let folder: string;
let fake: FakeHost;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-monitoring-'));
  folder = join(root, 'textfiles');
  fake = new FakeHost(root);
  fake.disks = [];
  fake.define('11111111-1111-4111-8111-111111111111', 'web');
  // The clock of the fake would let every time limit pass at once.
  fake.host.clock.sleep = () => new Promise(() => undefined);
  for (const path of [folder, fake.host.paths.state]) await mkdir(path);
  const risks = (['backup-no-job', 'notifications-off'] as const).map((id) => ({
    problem: acceptanceId(id),
    title: '',
    severity: 'warning' as const,
    accepted: ['revision 0'],
  }));
  await acknowledge(fake.host, risks, 'admin');
});
afterEach(() => rm(root, { recursive: true }));

async function run(...argv: string[]) {
  const [output, error] = [new PassThrough(), new PassThrough()];
  const codes: number[] = [];
  await runVmcl(fake.host, argv, { input: Readable.from([]), output, error }, (code) => codes.push(code));
  return { codes, out: await text(output.end()), err: await text(error.end()) };
}

const never = (): Promise<never> => new Promise(() => undefined);

describe('vmcl check', () => {
  it.each<[number, string, string[], () => unknown]>([
    [0, 'OK - 1 VM running', [], () => undefined],
    [
      1,
      'WARNING - ',
      [],
      () => Object.assign(fake, { space: async () => ({ size: 2 ** 36, free: 2 ** 29 }) }),
    ],
    [2, 'CRITICAL - ', [], () => Object.assign(fake, { reachable: false })],
    [
      2,
      'CRITICAL - minime-agent does not answer',
      ['-t', '2'],
      () => Object.assign(fake.host.agent, { cancelBackupTask: never }),
    ],
    [3, 'UNKNOWN - This host belongs to no cluster', [], () => Object.assign(fake, { config: undefined })],
    [
      3,
      'UNKNOWN - No answer within 1 s',
      ['--timeout=1'],
      () => Object.assign(fake.host.engine, { state: never }),
    ],
    [
      3,
      'UNKNOWN - Cannot read the section cluster: Broken',
      [],
      () =>
        vi
          .spyOn(fake.host.heartbeats, 'heard')
          .mockRejectedValue(new MinimeError({ kind: 'storage', message: 'Broken.' })),
    ],
    [
      3,
      'UNKNOWN - vmcl check needs root',
      [],
      () =>
        vi
          .spyOn(fake.host, 'config')
          .mockRejectedValue(Object.assign(new Error('denied'), { code: 'EACCES' })),
    ],
    [
      3,
      'UNKNOWN - An unexpected error',
      [],
      () => vi.spyOn(fake.host, 'config').mockRejectedValue(new Error('a\nb')),
    ],
    ...[['--timeot', '3'], ['extra'], ['-t'], ['-t', '0'], ['-t', '1e9'], ['-t', '']].map(
      (argv): [number, string, string[], () => unknown] => [3, 'UNKNOWN - error: ', argv, () => undefined],
    ),
  ])('exits with %i and one line: %s %j', async (code, start, argv, prepare) => {
    prepare();
    const { codes, out, err } = await run('check', ...argv);
    expect(out).toContain(`MINIME ${start}`);
    expect({ codes, err, lines: out.split('\n').length - 1 }).toEqual({ codes: [code], err: '', lines: 1 });
  });

  it('adds cause and remedy with -v', async () => {
    fake.documents.clear();
    expect((await run('check', '-v')).out).toMatch(
      /^MINIME WARNING.*\nwarning: No VM is backed up.* Add a job/,
    );
  });

  it('is not OK if it only prints its help', async () => {
    expect(await run('check', '--help')).toMatchObject({
      codes: [3],
      out: expect.stringContaining('--timeout'),
    });
  });

  it('leaves the wrong usage of other commands as it is', async () => {
    const err = expect.stringContaining('unknown option');
    expect(await run('status', '--wrong')).toEqual({ codes: [exitCodes.usage], out: '', err });
  });
});

it('adds the problems of the whole cluster to the status for programs', async () => {
  // The load is measured over a moment.
  fake.host.clock.sleep = (ms) => (ms <= 1000 ? Promise.resolve() : never());
  fake.reachable = false;
  const { problems, sections } = JSON.parse((await run('status', '--json', '--problems')).out);
  expect(problems).toContainEqual(expect.objectContaining({ id: 'hypervisor-unreachable' }));
  expect(sections.system).toBeDefined();
});

describe('vmcl metrics', () => {
  const renew = () => renewTextfile(fake.host, sectionReaders(fake.host));
  const kept = () => readFile(join(folder, 'minime.prom'), 'utf8');

  it('prints what it can read, and which sections it cannot', async () => {
    expect((await run('metrics')).out).toMatch(/^minime_vm_running\{vm="web",.*\} 1$/m);
    fake.reachable = false;
    const { codes, out } = await run('metrics');
    expect(codes).toEqual([0]);
    expect(out).toContain('minime_section_up{section="vms"} 0');
    expect(out).toContain('minime_hypervisor_up 0');
  });

  it('prints the alert rules', async () => {
    expect(await run('metrics', '--alert-rules')).toEqual({ codes: [0], out: alertRules, err: '' });
  });

  it('has the agent keep a file that node_exporter can read, until that is switched off', async () => {
    const umask = process.umask(0o077);
    onTestFinished(() => void process.umask(umask));
    expect((await run('metrics', '--textfile', `${folder}/`)).codes).toEqual([0]);
    expect((await stat(join(folder, 'minime.prom'))).mode & 0o777).toBe(0o644);

    fake.now += 120_000;
    const loop = keepTextfile({ ...fake.host, clock: { ...fake.host.clock, sleep: onlyShortSleeps } });
    await expect.poll(kept).toContain('minime_metrics_timestamp_seconds 1700000120\n');
    loop.stop();
    expect(await readdir(folder)).toEqual(['minime.prom']);

    expect((await run('metrics', '--no-textfile')).codes).toEqual([0]);
    const vms = vi.spyOn(fake.host.hypervisor, 'vms');
    await renew();
    expect(await readdir(folder)).toEqual([]);
    expect(vms).not.toHaveBeenCalled();
  });

  it('has the agent report a libvirt that was stopped, without the question that would start it', async () => {
    const readers = sparingReaders(fake.host);
    const version = vi.spyOn(fake.host.hypervisor, 'version');
    for (const reachable of [false, true, false, true]) {
      fake.reachable = reachable;
      expect(await readMetrics(fake.host, readers)).toContain(`minime_hypervisor_up ${Number(reachable)}`);
    }
    expect(version).toHaveBeenCalledOnce();
  });

  it('leaves no stale file in the folder that was chosen before', async () => {
    await run('metrics', '--textfile', folder);
    await run('metrics', '--textfile', root);
    expect(await readdir(folder)).toEqual([]);
    expect(await readdir(root)).toContain('minime.prom');
  });

  it('replaces a link in the folder, and does not write through it', async () => {
    await writeFile(join(root, 'other'), 'untouched');
    await symlink(join(root, 'other'), join(folder, 'minime.prom'));
    await run('metrics', '--textfile', folder);
    expect(await readFile(join(root, 'other'), 'utf8')).toBe('untouched');
    expect(await kept()).toContain('minime_info');
  });

  it('refuses a folder that is missing, empty or shared, and remembers none of them', async () => {
    expect((await run('metrics', '--textfile', join(root, 'none'))).err).toContain(
      'The folder does not exist.',
    );
    expect((await run('metrics', '--textfile', '')).codes).toEqual([exitCodes.usage]);
    fake.mounts = [{ folder, fsType: 'nfs4', source: 'nas:/x', readOnly: false }];
    expect((await run('metrics', '--textfile', folder)).err).toContain('is on shared storage');
    expect(await readdir(fake.host.paths.state)).not.toContain('metrics.json');
  });
});

/** Lets the loop run once: its first pause passes at once, and no other ever does. */
const onlyShortSleeps = (ms: number): Promise<void> => (ms === 60_000 ? Promise.resolve() : never());
