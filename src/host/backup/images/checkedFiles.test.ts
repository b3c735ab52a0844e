import { fstatSync, statSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkedGraph, HandedFiles, unfitHeader } from './checkedFiles.ts';

describe('images', () => {
  const header = (change: (bytes: Buffer) => void): Buffer => {
    const bytes = Buffer.alloc(104);
    bytes.write('QFI\xfb', 'latin1');
    bytes.writeUInt32BE(3, 4);
    change(bytes);
    return bytes;
  };

  const folderWith = async (...names: string[]): Promise<string> => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-images-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    for (const name of names)
      await writeFile(
        join(folder, name),
        header(() => undefined),
      );
    return folder;
  };

  it('are opened by the descriptors that were checked, with exactly the backing files of the manifest', async () => {
    const folder = await folderWith('1', '2');
    const handed = new HandedFiles();
    const backing = { path: join(folder, '1'), format: 'qcow2' } as const;
    const checked = statSync(join(folder, '2')).ino;
    expect(await checkedGraph({ path: join(folder, '2'), format: 'qcow2', backing }, 'r', handed)).toEqual({
      driver: 'qcow2',
      file: { driver: 'file', filename: '/proc/self/fd/3' },
      backing: { driver: 'qcow2', file: { driver: 'file', filename: '/proc/self/fd/4' }, backing: null },
    });
    const before = fstatSync(handed.descriptors[0] ?? -1).ino;
    await handed.close();
    expect(before).toBe(checked);
  });

  it('are refused if they take their data from another file', () => {
    expect(unfitHeader(header(() => undefined))).toBeUndefined();
    expect(unfitHeader(header((bytes) => bytes.writeUInt32BE(4, 76)))).toContain('another file');
    expect(unfitHeader(header((bytes) => bytes.writeUInt32BE(2, 32)))).toContain('encrypted');
    expect(unfitHeader(Buffer.from('#!/bin/sh'))).toContain('no qcow2');
  });
});
