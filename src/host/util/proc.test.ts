import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  cpuPercent,
  mountOf,
  parseFstab,
  parseMeminfo,
  parseMountinfo,
  parseOsRelease,
  parseStat,
  startTicks,
} from './proc.ts';

const fixture = (name: string): string => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');

describe('/proc', () => {
  it('returns CPU time, cores and memory', () => {
    const { cores, busy, total } = parseStat(fixture('stat.txt'));
    expect(cores).toBe(2);
    expect(busy).toBeGreaterThan(0);
    expect(total).toBeGreaterThan(busy);
    const memory = parseMeminfo(fixture('meminfo.txt'));
    expect(memory.total).toBeGreaterThan(memory.free);
    expect(memory.free % 1024).toBe(0);
  });

  it.each([
    ['its clean data', 40, 2, 8 + 33],
    ['no more than is above its minimum', 40, 30, 8 + 10],
    ['nothing below its minimum', 40, 48, 8],
  ])('counts as free of the cache of ZFS %s', (_case, size, least, free) => {
    const sizes = {
      c_min: least,
      hdr_size: 1,
      size,
      mru_evictable_data: 20,
      mru_evictable_metadata: 1,
      mru_ghost_evictable_data: 50,
      mfu_evictable_data: 10,
      mfu_evictable_metadata: 2,
    };
    const lines = Object.entries(sizes).map(([name, gib]) => `${name.padEnd(32)}4    ${gib * 2 ** 30}\n`);
    const meminfo = `MemTotal: ${64 * 2 ** 20} kB\nMemAvailable: ${8 * 2 ** 20} kB\n`;
    expect(parseMeminfo(meminfo, lines.join('')).free).toBe(free * 2 ** 30);
  });

  it('returns the CPU usage between two readings, even if a counter went backwards', () => {
    expect(cpuPercent({ busy: 0, total: 0 }, { busy: 50, total: 200 })).toBe(25);
    expect(cpuPercent({ busy: 60, total: 100 }, { busy: 50, total: 200 })).toBe(0);
    expect(cpuPercent({ busy: 5, total: 10 }, { busy: 5, total: 10 })).toBe(0);
  });

  it('returns mounts, and the one that contains a path', () => {
    const mounts = parseMountinfo(fixture('mountinfo.txt'));
    expect(mounts.at(-1)).toEqual({
      folder: '/var/lib/minime/quorum/n1',
      fsType: 'ext4',
      source: '/dev/loop7',
      readOnly: false,
    });
    expect(mountOf('/srv/vms/a.qcow2', mounts)?.folder).toBe('/srv/vms');
    expect(mountOf('/srv/vmsa/a.qcow2', mounts)?.folder).toBe('/');
    const odd = parseMountinfo(
      '1 2 3:4 / /mnt/a\\040b ro - nfs4 srv:/x\\040y rw,clientaddr=192.0.2.1,addr=192.0.2.50\n2 2 3:4 / /mnt/c rw - ext4 /dev/x ro\n',
    );
    expect(odd).toEqual([
      { folder: '/mnt/a b', fsType: 'nfs4', source: 'srv:/x y', readOnly: true, server: '192.0.2.50' },
      { folder: '/mnt/c', fsType: 'ext4', source: '/dev/x', readOnly: true },
    ]);
  });

  it('returns the start time of init, whatever its name', () => {
    const fields = Array.from({ length: 40 }, (_, index) => index + 3).join(' ');
    expect(startTicks(`1 (sys) (te md) ${fields}`)).toBe(22);
  });

  it('returns the distribution', () => {
    expect(parseOsRelease('PRETTY_NAME="Debian 12"\nID=debian\nVERSION_ID="12"\n')).toEqual({
      id: 'debian',
      version: '12',
      prettyName: 'Debian 12',
    });
  });
});

it('reads the mount points of fstab, without comments and swap', () => {
  const lines = [
    '# /dev/sdz /old ext4',
    'UUID=1 / ext4 defaults',
    '/dev/sda2 none swap sw',
    '  LABEL=vms\t/srv/my\\040vms/ xfs nofail',
  ];
  expect(parseFstab(lines.join('\n'))).toEqual(['/', '/srv/my vms']);
});
