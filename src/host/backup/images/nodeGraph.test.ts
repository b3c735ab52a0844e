import { describe, expect, it } from 'vitest';
import { nodeGraph, unfitHeader } from './nodeGraph.ts';

describe('images', () => {
  const header = (change: (bytes: Buffer) => void): Buffer => {
    const bytes = Buffer.alloc(104);
    bytes.write('QFI\xfb', 'latin1');
    bytes.writeUInt32BE(3, 4);
    change(bytes);
    return bytes;
  };

  it('are opened with exactly the backing files that the manifest names', () => {
    expect(nodeGraph({ path: '/r/2', format: 'qcow2', backing: { path: '/r/1', format: 'qcow2' } })).toEqual({
      driver: 'qcow2',
      file: { driver: 'file', filename: '/r/2' },
      backing: { driver: 'qcow2', file: { driver: 'file', filename: '/r/1' }, backing: null },
    });
  });

  it('are refused if they take their data from another file', () => {
    expect(unfitHeader(header(() => undefined))).toBeUndefined();
    expect(unfitHeader(header((bytes) => bytes.writeUInt32BE(4, 76)))).toContain('another file');
    expect(unfitHeader(header((bytes) => bytes.writeUInt32BE(2, 32)))).toContain('encrypted');
    expect(unfitHeader(Buffer.from('#!/bin/sh'))).toContain('no qcow2');
  });
});
