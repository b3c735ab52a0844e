import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { cleanName, numbered } from './fileNames.ts';
import { defaultDownloadsFolder, NewFile } from './newFile.ts';

describe('a downloaded file', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-downloads-'));
    return () => rm(folder, { recursive: true });
  });

  it.each([
    ['etc.tar.gz', 'etc.tar.gz'],
    ['.bashrc', '.bashrc'],
    ['a/b\\c:d\n"e"', 'a_b_c_d__e_'],
    ['Gr\udcfc\udcdfe', 'Gr__e'],
    ['cod\u202egnp.exe', 'cod_gnp.exe'],
    ['CON.txt', '_CON.txt'],
    ['...', 'file'],
    [`${'ü'.repeat(200)}.tar.gz`, `${'ü'.repeat(60)}.tar.gz`],
  ])('gets a name that every computer allows: %j', (name, clean) => {
    expect(cleanName(name)).toBe(clean);
  });

  it('never replaces another file', async () => {
    expect(['a.tar.gz', '.bashrc', 'Makefile'].map((name) => numbered(name, 2))).toEqual([
      'a (2).tar.gz',
      '.bashrc (2)',
      'Makefile (2)',
    ]);
    await writeFile(join(folder, 'hosts'), 'mine');
    const file = await NewFile.create(folder, 'hosts');
    await file.write(Buffer.from('theirs'));
    expect((await readdir(folder)).sort()).toEqual(['hosts', 'hosts (2)', expect.stringMatching(/\.part$/)]);
    await file.finish();
    expect(await readFile(join(folder, 'hosts (2)'), 'utf8')).toBe('theirs');
    expect(await readFile(join(folder, 'hosts'), 'utf8')).toBe('mine');
    await (await NewFile.create(folder, 'hosts')).discard();
    expect((await readdir(folder)).sort()).toEqual(['hosts', 'hosts (2)']);
  });

  it('leaves alone a file that is called like an unfinished download of it', async () => {
    await writeFile(join(folder, 'video.mkv.part'), 'mine');
    await (await NewFile.create(folder, 'video.mkv')).finish();
    await (await NewFile.create(folder, 'video.mkv')).discard();
    expect((await readdir(folder)).sort()).toEqual(['video.mkv', 'video.mkv.part']);
    expect(await readFile(join(folder, 'video.mkv.part'), 'utf8')).toBe('mine');
  });

  it('gets a name that fits, however many bytes its characters have', async () => {
    const name = `${'😀'.repeat(60)}.tar.abcdefgh`;
    await (await NewFile.create(folder, name)).finish();
    await (await NewFile.create(folder, name)).finish();
    expect(await readdir(folder)).toHaveLength(2);
  });

  it("goes to the desktop's download folder", async () => {
    expect(await defaultDownloadsFolder(folder)).toBe(join(folder, 'Downloads'));
    await mkdir(join(folder, '.config'));
    await writeFile(join(folder, '.config', 'user-dirs.dirs'), 'XDG_DOWNLOAD_DIR="$HOME/Téléchargements"\n');
    expect(await defaultDownloadsFolder(folder)).toBe(join(folder, 'Téléchargements'));
  });
});
