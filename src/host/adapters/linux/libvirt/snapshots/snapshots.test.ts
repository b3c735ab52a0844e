import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Runner, RunOptions, RunResult } from '../../../../ports/runner.ts';
import { Virsh } from '../virsh.ts';
import { Snapshots } from './snapshots.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const web = { uuid, name: 'web' };

/** The XML that libvirt writes to its own files. */
const snapshot = (name: string, parent = '', active = 0) => ({
  kind: 'snapshot' as const,
  xml: `<!--
WARNING: THIS IS AN AUTO-GENERATED FILE.
-->

<domainsnapshot>
  <name>${name}</name>
  ${parent === '' ? '' : `<parent>\n    <name>${parent}</name>\n  </parent>`}
  <domain type='kvm'><name>web</name></domain>
  <active>${active}</active>
</domainsnapshot>
`,
});
const monday = {
  kind: 'checkpoint' as const,
  xml: '<domaincheckpoint><name>monday</name></domaincheckpoint>',
};

describe('snapshots and checkpoints of a VM', () => {
  let folder: string;
  let asked: string[];
  /** Error messages of libvirt by name of the snapshot that it refuses. */
  let refusals: Record<string, string>;
  let snapshots: Snapshots;
  let hasBackup: boolean;

  /** Records the virsh commands, with the name from the XML file that they pass. */
  const run: Runner['run'] = async (argv, options) => {
    const [command = '', ...rest] = argv.slice(3);
    if (command === 'list') return { code: 0, stdout: `${uuid} web\n`, stderr: '' };
    if (command === 'backup-dumpxml')
      return hasBackup
        ? { code: 0, stdout: "<domainbackup><server socket='/run/minime-backup-1'/>", stderr: '' }
        : { code: 1, stdout: '', stderr: 'error: no domain backup job present' };
    if (command === 'domjobabort') hasBackup = false;
    if (command === 'domjobabort') return { code: 0, stdout: '', stderr: '' };
    if (hasBackup) return answer('error: cannot acquire state change lock', options);
    if (command === 'snapshot-delete') {
      asked.push([command, ...rest.slice(1)].join(' '));
      const stderr = refusals['delete'] ?? '';
      return answer(stderr, options);
    }
    const [, path = '', ...more] = rest;
    const name = /<name>(.*?)<\/name>/.exec(await readFile(path, 'utf8'))?.[1] ?? '';
    asked.push([command, name, ...more].join(' '));
    const stderr = refusals[name] ?? '';
    return answer(stderr, options);
  };
  /** libvirt waits 30 s for other jobs of a VM before it says that it is busy. */
  const answer = (stderr: string, { timeoutMs = 10_000 }: RunOptions = {}): RunResult => {
    if (stderr.includes('state change lock') && timeoutMs <= 30_000) throw new Error('timeout');
    return { code: stderr === '' ? 0 : 1, stdout: '', stderr };
  };

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-snapshots-'));
    asked = [];
    refusals = {};
    hasBackup = false;
    const runner: Runner = {
      run,
      must: () => Promise.reject(new Error()),
      follow: () => Promise.reject() as never,
    };
    const folders = { libvirt: join(folder, 'libvirt'), kept: join(folder, 'kept') };
    snapshots = new Snapshots(runner, new Virsh(runner), folders);
  });
  afterEach(() => rm(folder, { recursive: true }));

  const waiting = async (): Promise<string[]> => (await snapshots.waiting()).map((each) => each.uuid);

  it.each([
    ['monday', true],
    ['minime-replica0a1b2c3d-1', false],
  ])('the checkpoint %s needs a sync when it comes and when it goes: %s', async (name, needsSync) => {
    const own = join(folder, 'libvirt/checkpoint/web');
    await mkdir(own, { recursive: true });
    await writeFile(join(own, `${name}.xml`), monday.xml.replace('monday', name));
    expect(await snapshots.hadCheckpoints('web')).toBe(needsSync);
    await snapshots.read(web);
    await rm(own, { recursive: true });
    expect(await snapshots.hadCheckpoints('web')).toBe(needsSync);
    expect(await snapshots.hadCheckpoints('web')).toBe(false);
  });

  it('are kept until the VM runs, then passed to libvirt, each after its parent', async () => {
    const given = [snapshot('c', 'b', 1), snapshot('a'), monday, snapshot('b', 'a')];
    await snapshots.keep(uuid, given);
    expect(await snapshots.read(web)).toEqual(expect.arrayContaining(given));
    expect(await waiting()).toEqual([uuid]);
    expect([...(await snapshots.owners())]).toEqual([uuid]);
    expect(await snapshots.restore(uuid)).toEqual([]);
    expect(asked.filter((line) => line.startsWith('snapshot'))).toEqual([
      'snapshot-create a --redefine',
      'snapshot-create b --redefine',
      'snapshot-create c --redefine --current',
    ]);
    expect(asked).toContain('checkpoint-create monday --redefine');
    expect(await waiting()).toEqual([]);
    expect(await snapshots.read(web)).toEqual([]);
  });

  it('stay with the VM if libvirt refuses them, and are not retried on this host', async () => {
    refusals = { a: 'error: invalid argument: no such disk' };
    await snapshots.keep(uuid, [snapshot('a'), monday]);
    const refused = await snapshots.restore(uuid);
    expect(refused).toEqual([
      { kind: 'snapshot', name: 'a', reason: expect.stringContaining('no such disk') as string },
    ]);
    expect(asked).toHaveLength(2);
    expect(await waiting()).toEqual([]);
    expect(await snapshots.read(web)).toEqual([snapshot('a')]);
  });

  it('are retried later while libvirt is busy with the VM', async () => {
    refusals = {
      a: 'error: Timed out during operation: cannot acquire state change lock (held by agent=...)',
    };
    await snapshots.keep(uuid, [snapshot('a')]);
    await expect(snapshots.restore(uuid)).rejects.toMatchObject({ kind: 'busy' });
    expect(await waiting()).toEqual([uuid]);
  });

  it('are read from libvirt, and set aside for a migration, which libvirt refuses for VMs with snapshots', async () => {
    for (const [kind, name, { xml }] of [
      ['snapshot', 'a', snapshot('a')],
      ['snapshot', 'b', snapshot('b', 'a')],
      ['checkpoint', 'monday', monday],
    ] as const) {
      await mkdir(join(folder, 'libvirt', kind, 'web'), { recursive: true });
      await writeFile(join(folder, 'libvirt', kind, 'web', `${name}.xml`), xml);
    }
    expect(await snapshots.read(web)).toEqual([snapshot('a'), snapshot('b', 'a'), monday]);
    expect([...(await snapshots.owners())]).toEqual(['web']);
    // A backup gives way.
    hasBackup = true;
    await snapshots.setAside(uuid);
    expect(asked).toEqual(['snapshot-delete --snapshotname a --children --metadata']);
    expect(await readdir(join(folder, 'kept', uuid))).toHaveLength(2);
    refusals = { delete: 'error: Timed out during operation: cannot acquire state change lock' };
    await expect(snapshots.setAside(uuid)).rejects.toMatchObject({ kind: 'busy' });
  });
});
