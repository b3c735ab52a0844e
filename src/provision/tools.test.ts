import { describe, expect, it } from 'vitest';
import { nodeOf, readTools } from './tools.ts';

const all = '/home/backup\n/usr/bin/node\nv18.19.0\n/usr/bin/qemu-img\n/usr/bin/qemu-nbd\n';

describe('a machine that stores backups', () => {
  it('has the required tools', () => {
    expect(readTools(all).home).toBe('/home/backup');
    expect(nodeOf('nas', readTools(all))).toBe('/usr/bin/node');
  });

  it.each([
    ['no Node.js, and no qemu-img', '/home/backup\n\n\n\n\n'],
    ['no qemu-img and qemu-nbd', all.replace('/usr/bin/qemu-nbd', '')],
    ['too old: v12.22.9', all.replace('v18.19.0', 'v12.22.9')],
    ['too old: v18.13.0', all.replace('v18.19.0', 'v18.13.0')],
    ['it does not start', all.replace('v18.19.0', '')],
  ])('is refused with what is missing: %s', (text, lines) => {
    expect(() => nodeOf('nas', readTools(lines))).toThrow(text);
  });
});
