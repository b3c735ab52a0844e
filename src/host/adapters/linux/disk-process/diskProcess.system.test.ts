import { type ChildProcess, fork } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { writeAtomically } from '../../../util/atomicFile.ts';
import {
  open,
  readdir as readdirRouted,
  readFile as readRouted,
  rm as rmRouted,
} from '../../../util/files.ts';
import { readBounded } from '../../../util/readBounded.ts';
import { DiskProcess } from './diskProcess.ts';
import { filesThrough } from './filesThrough.ts';
import { useDiskProcesses } from './reach.ts';
import { FrozenDisk } from './testing/frozenDisk.ts';

let programs: string;
let children: ChildProcess[];
const start = (): ChildProcess => {
  const child = fork(join(programs, 'files.cjs'), [], { serialization: 'advanced' });
  children.push(child);
  return child;
};

beforeAll(async () => {
  programs = await mkdtemp(join(tmpdir(), 'minime-programs-'));
  await build({
    stdin: {
      contents: `import { serveFiles } from './serveFiles.ts'; serveFiles();`,
      resolveDir: import.meta.dirname,
      loader: 'ts',
    },
    outfile: join(programs, 'files.cjs'),
    bundle: true,
    platform: 'node',
    format: 'cjs',
  });
});
afterAll(() => rm(programs, { recursive: true }));

let root: string;
let disk: string;
beforeEach(async () => {
  children = [];
  root = await mkdtemp(join(tmpdir(), 'minime-disk-process-'));
  disk = join(root, 'quorum', 'n1');
  await mkdir(disk, { recursive: true });
});
afterEach(() => rm(root, { recursive: true }));

describe('files accessed through a process', () => {
  it('behave like those of the disk, with its errors', async () => {
    const reach = useDiskProcesses(join(root, 'quorum'), start);
    try {
      const path = join(disk, 'owner.json');
      await writeAtomically(path, 'größe');
      expect(await readFile(path, 'utf8')).toBe('größe');
      expect(await readRouted(path, 'utf8')).toBe('größe');
      expect(await readRouted(path)).toEqual(Buffer.from('größe'));
      expect(await readBounded(path)).toEqual(Buffer.from('größe'));
      expect(await readBounded(path, 'größe'.length)).toBeUndefined();
      const file = await open(path, 'r');
      expect((await file.stat()).isFile()).toBe(true);
      await file.close();
      await expect(file.readFile()).rejects.toMatchObject({ code: 'EBADF' });
      await symlink('/etc/passwd', join(disk, 'link'));
      await expect(readRouted(join(disk, 'link'))).rejects.toMatchObject({ code: 'ELOOP' });
      await expect(readBounded(join(disk, 'link'))).rejects.toMatchObject({ code: 'ELOOP' });
      await expect(readRouted(join(disk, 'none'))).rejects.toMatchObject({ code: 'ENOENT' });
      await rmRouted(join(disk, 'link'));
      expect(await readdirRouted(disk)).toEqual(['owner.json']);
      expect(children).toHaveLength(1);
    } finally {
      reach.stop();
    }
  });

  it('are not mixed up when many are opened at once', async () => {
    const process_ = new DiskProcess({ name: 'it', limitMs: 10_000, start });
    const files = filesThrough(process_);
    const names = Array.from({ length: 20 }, (_, index) => `vm${index}`);
    const write = async (name: string): Promise<void> => {
      const file = await files.open(join(disk, name), 'w');
      await file.writeFile(name);
      await file.close();
    };
    await Promise.all(names.map(write));
    const found = await Promise.all(names.map((name) => readFile(join(disk, name), 'utf8')));
    expect(found).toEqual(names);
    process_.stop();
  });

  it('are accessible again after the process was killed, except those that it had open', async () => {
    const process_ = new DiskProcess({ name: 'it', limitMs: 10_000, start });
    const files = filesThrough(process_);
    const file = await files.open(join(disk, 'a'), 'w');
    await file.writeFile('a');
    children[0]?.kill('SIGKILL');
    await expect(file.sync()).rejects.toMatchObject({ info: { kind: 'storage' } });
    expect(await files.readFile(join(disk, 'a'), 'utf8')).toBe('a');
    await expect(file.sync()).rejects.toMatchObject({ info: { kind: 'storage' } });
    expect(children).toHaveLength(2);
    process_.stop();
  });
});

describe('a dead disk', () => {
  let frozen: FrozenDisk;
  beforeEach(async () => {
    frozen = await FrozenDisk.mount(disk);
  });
  afterEach(() => frozen.unmount());

  it('times out, leaves one process behind, and is used again once it answers', async () => {
    const process_ = new DiskProcess({ name: 'the disk', limitMs: 3000, start });
    const files = filesThrough(process_);
    await frozen.freeze();
    const write = () => files.open(join(disk, 'a'), 'w');
    await expect(write()).rejects.toMatchObject({ info: { kind: 'timeout' } });
    // More than Node has threads for file access.
    for (let times = 0; times < 20; times++)
      await expect(write()).rejects.toThrow('The disk does not answer.');
    expect(children).toHaveLength(1);

    // Other files can still be read and written.
    await writeFile(join(root, 'other'), 'fine');
    expect(await readFile(join(root, 'other'), 'utf8')).toBe('fine');

    await frozen.thaw();
    await expect
      .poll(() =>
        write().then(
          (file) => file.close(),
          () => 'not yet',
        ),
      )
      .toBeUndefined();
    expect(children).toHaveLength(2);
    process_.stop();
  });
});
