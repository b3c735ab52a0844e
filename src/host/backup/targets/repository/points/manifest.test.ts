import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { nameAt } from '../folder/folderDraft.ts';
import { encodeManifest, type Manifest, readManifest, sign } from './manifest.ts';

const manifest: Manifest = {
  format: 1,
  name: '2026-12-17T02-00-00Z',
  number: 1,
  vm: { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web' },
  host: 'n1',
  consistency: 'crash',
  checkpoint: null,
  disks: [],
  files: [],
};

describe('a manifest', () => {
  const key = randomBytes(32);
  const place = { uuid: manifest.vm.uuid, name: manifest.name };
  const read = (changed: Manifest, at = place) => {
    const bytes = encodeManifest(changed);
    return readManifest(bytes, sign(bytes, key), [randomBytes(32), key], at);
  };

  it('is accepted only as it was signed, and only in the place it was signed for', () => {
    expect(read(manifest)).toEqual(manifest);
    expect(() => read(manifest, { ...place, name: '2026-12-18T02-00-00Z' })).toThrow('belongs to');
    const bytes = encodeManifest(manifest);
    expect(() => readManifest(bytes, sign(bytes, randomBytes(32)), [key], place)).toThrow('another cluster');
    expect(readManifest(bytes, '', undefined, place)).toEqual(manifest);
  });

  it.each(['../../etc/shadow', '/etc/shadow', 'tpm/../../x', '.hidden', ''])(
    'names no file like "%s"',
    (path) => {
      expect(() => read({ ...manifest, files: [{ path, sha256: '0'.repeat(64) }] })).toThrow(
        'cannot be understood',
      );
    },
  );

  it.each([[[-1]], [[0.5]], [['1']], [Array.from({ length: 513 }, () => 0)]])(
    'has no other numbers of changed blocks than its disk can have (case %#)',
    (changed) => {
      const sha256 = '0'.repeat(64);
      const disk: Manifest['disks'][number] = {
        ...{ target: 'vda', size: 2 ** 20, stored: 0, changed: [0, 16], read: { what: 'all' } },
        image: { file: 'vda.raw', format: 'raw', parent: null },
        hashes: { file: 'vda.hashes', sha256 },
      };
      expect(read({ ...manifest, disks: [disk] }).disks).toEqual([disk]);
      const wrong = { ...disk, changed: changed as number[] };
      expect(() => read({ ...manifest, disks: [wrong] })).toThrow('cannot be understood');
    },
  );

  it('contains no VM name that leads out of a folder', () => {
    expect(() => read({ ...manifest, vm: { ...manifest.vm, name: '../web' } })).toThrow(
      'cannot be understood',
    );
  });

  it('is named after its time', () => {
    expect(nameAt(Date.parse('2026-12-17T02:00:05.123Z'))).toBe('2026-12-17T02-00-05Z');
  });
});
