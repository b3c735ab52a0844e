import { createHash } from 'node:crypto';
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { lost, lostFields } from './lost.ts';
import { Program } from './program.ts';
import { Release } from './release.ts';

interface Status {
  sections: Record<string, Record<string, unknown> | undefined>;
}

/** The fields of `vmcl status` that come from files and from the CIB, by section. */
const storedFields = {
  policy: ['policy', 'editedAt', 'editedBy', 'notifications', 'acknowledged', 'maintenance', 'fenceTested'],
  backups: ['revision', 'settings', 'editedAt', 'editedBy'],
  history: ['failovers', 'events'],
  trials: ['trials'],
};

describe.each(Release.all())('vmcl on the files of $version', (release) => {
  let copy: Release;
  let vmcl: Program;
  let sample = '';
  let repository = '';
  beforeAll(async () => {
    copy = release.copy();
    sample = copy.path('srv/vms/sample');
    repository = join(sample, 'repository');
    vmcl = await Program.build(copy.folder, release.facts.at);
    vmcl.addTools();
  });
  beforeEach(() => {
    rmSync(sample, { recursive: true, force: true });
    mkdirSync(join(sample, 'disks'), { recursive: true });
    cpSync(release.path('backup/repository'), repository, { recursive: true });
  });
  afterAll(() => copy.discard());

  test('shows the policy, the settings, the history and the trials', async () => {
    // There is no libvirt and no Corosync, so the other sections fail.
    const now = await vmcl.json<Status>(['status'], 6);
    const { sections } = release.json<Status>('json/status.json');
    const then = Object.entries(storedFields).map(([name, fields]) => [
      name,
      Object.fromEntries(Object.entries(sections[name] ?? {}).filter(([field]) => fields.includes(field))),
    ]);
    expect(lost(now.sections, Object.fromEntries(then))).toEqual([]);
  });

  test('lists the VMs with autostart', async () => {
    const { stdout } = await vmcl.run('autostart', 'list');
    expect(stdout.trim().split('\n')).toEqual(release.facts.autostart);
  });

  test('lists all restore points, with their notes', async () => {
    const now = await vmcl.json(['backup', 'list', '-r', repository]);
    expect(lost(now, release.json('json/backup-list.json'))).toEqual([]);
  });

  const disks = release.lines('backup/restored.sha256').map((line) => line.split(/ +|\//));
  const points = [...new Set(disks.map(([, point = '']) => point))];

  test.each(points)('restores %s, byte for byte', async (point) => {
    const what = ['--point', point, '--into', join(sample, 'disks'), '--format', 'raw'];
    const argv = ['backup', 'restore', 'web', '-r', repository, ...what];
    const restored = await vmcl.json<{ disks: { path: string }[] }>(argv);
    const sums = restored.disks.map(({ path }) =>
      createHash('sha256').update(readFileSync(path)).digest('hex'),
    );
    expect(sums).toEqual(disks.filter(([, name]) => name === point).map(([sum]) => sum));
  });

  test('ends with the same exit codes', async () => {
    const codeOf = async (...args: string[]) => (await vmcl.run('backup', ...args)).code;
    expect(await codeOf('list', '-r', repository, '--no-such-flag')).toBe(2);
    expect(await codeOf('list', '-r', join(sample, 'disks'))).toBe(3);
    expect(await codeOf('init', sample, '--on-system-disk')).toBe(4);
    const vm = readdirSync(repository).find((name) => name.length === 36) ?? '';
    const last = join(repository, vm, points.at(-1) ?? '');
    appendFileSync(join(last, 'domain.xml'), ' ');
    expect(await codeOf('verify', '-r', repository)).toBe(5);
    appendFileSync(join(last, 'manifest.json'), ' ');
    expect(await codeOf('list', '-r', repository)).toBe(6);
  });

  const replayed = release
    .lines('json/commands.tsv')
    .map((line) => line.split('\t'))
    .filter(([, how]) => how === 'replay');

  test.each(replayed)('prints the same JSON fields: %s', async (name, _how, code, args = '') => {
    if (args.includes('/other')) await vmcl.run('backup', 'init', join(sample, 'other'), '--on-system-disk');
    const argv = args.split(' ').map((word) => word.replace(/^\/srv\/vms\/sample/, sample));
    expect(lostFields(await vmcl.json(argv, Number(code)), release.json(`json/${name}.json`))).toEqual([]);
  });
});
