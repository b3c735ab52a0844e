import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { blockDevices, readBlockDevices, readSignatures } from '../../../../src/provision/blockDevices.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { contentOf } from './hostFacts.ts';
import { describeDistribution, parseOsRelease } from './osRelease.ts';
import { probeOf } from './probe.ts';
import { readSbdHeader } from './sbdHeader.ts';

const fixture = (name: string) => readFileSync(join(import.meta.dirname, '../testing/fixtures', name));

describe('a poison-pill disk', () => {
  it('is read from the output of `sbd dump` and `sbd list`', () => {
    expect(readSbdHeader(fixture('poison-pill.bin'))).toEqual({
      uuid: 'e39b434d-1cf1-4a1d-a5d5-caa1712cbab3',
      watchdogS: 5,
      msgwaitS: 10,
      slots: ['n1', 'n2'],
    });
  });

  it('is distinguished from any other content', () => {
    expect(readSbdHeader(Buffer.alloc(4096))).toBeNull();
    expect(readSbdHeader(Buffer.from('SBD_SBD_'))).toBeNull();
  });
});

describe('block devices', () => {
  const disk = (name: string, number: string, more: object = {}) => ({
    name: `/dev/${name}`,
    type: 'disk',
    size: 104857600,
    ro: false,
    wwn: null,
    serial: null,
    'maj:min': number,
    mountpoint: null,
    ...more,
  });
  const list = (...devices: object[]) => JSON.stringify({ blockdevices: devices });

  it('are listed with all their names, whatever the name of the node', () => {
    const nodes = '8:0 /dev/sda\n8:0 /dev/disk/by-id/wwn-1\n8:10 /dev/disk/by-id/two words\n';
    const found = readBlockDevices(
      list(disk('sda', '8:0', { wwn: '0x1' }), disk('sdb', '8:16'), disk('sdc', '8:32')),
      nodes,
    );
    expect(found.map((one) => [one.path, one.aliases, one.identity])).toEqual([
      ['/dev/disk/by-id/two words', [], undefined],
      ['/dev/sda', ['/dev/disk/by-id/wwn-1'], '0x1'],
    ]);
  });

  it.each([
    [{ mountpoint: '/srv' }, 'mounted on /srv'],
    [{ mountpoint: '[SWAP]' }, 'used as swap space'],
    [{ children: [disk('sda1', '8:1', { type: 'part' })] }, 'has partitions'],
    [{ children: [disk('mapper/vg-lv', '253:0', { type: 'lvm' })] }, 'used by /dev/mapper/vg-lv'],
    [{ ro: '1' }, 'read-only'],
    [{}, undefined],
  ])('%j is shown as %s', (more, content) => {
    const [found] = readBlockDevices(list(disk('sda', '8:0', more)), '8:0 /dev/sda\n');
    expect(found === undefined ? 'not listed' : contentOf(found)).toBe(content);
  });

  it.each(['raid1', 'raid5', 'raid6', 'linear', 'vdo', 'mpath'])('may have the type %s', (type) => {
    expect(readBlockDevices(list(disk('md0', '9:0', { type })), '9:0 /dev/md0\n')).toHaveLength(1);
  });

  it('exclude drives for removable media and tapes', () => {
    expect(readBlockDevices(list(disk('sr0', '11:0', { type: 'rom' })), 'b:0 /dev/sr0\n')).toEqual([]);
  });

  it('are queried with columns that old versions of lsblk support', async () => {
    const host = new ScriptedHost('n1');
    host.answer = ([command, ...args]) => {
      if (command === 'find') return { stdout: '8:0 /dev/sda\n' };
      if (command !== 'lsblk') return undefined;
      const unknown = ['PATH', 'MOUNTPOINTS'].some((column) => args.at(-1)?.split(',').includes(column));
      const stderr = fixture('lsblk-2.36-stderr.txt').toString();
      return unknown
        ? { code: 1, stderr }
        : { stdout: list(disk('sda', '8:0', { ro: '0', size: '104857600' })) };
    };
    expect((await blockDevices(probeOf(host))).map(({ path }) => path)).toEqual(['/dev/sda']);
  });

  it('are shown with the content that blkid reports', () => {
    const signatures = readSignatures(
      'DEVNAME=/dev/sda\nLABEL=two\\ words\nUUID=1\nTYPE=ext4\n\nDEVNAME=/dev/sdb\nPTTYPE=gpt\n\nDEVNAME=/dev/sdc\nLABEL=minime-qd\nTYPE=ext4\n',
    );
    const shown = ['/dev/sda', '/dev/sdb', '/dev/sdc', '/dev/sdd'].map((path) => {
      const signature = signatures.get(path);
      const device = { path, aliases: [], size: 1, multipath: false, readOnly: false };
      return contentOf(signature === undefined ? device : { ...device, signature });
    });
    expect(shown).toEqual(['ext4 “two words”', 'gpt partition table', 'a quorum disk of Minime', undefined]);
  });
});

describe('os-release', () => {
  it.each([
    ['ID=debian\nVERSION_ID="12"\nPRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\n', 'debian', true],
    ['ID=ubuntu\nID_LIKE=debian\n', 'debian', false],
    ['ID="rocky"\nID_LIKE="rhel centos fedora"\n', 'rhel', false],
    ['ID=\'opensuse-leap\'\nID_LIKE="suse opensuse"\n', 'suse', false],
    ['ID=arch\n', 'unknown', false],
    ['', 'unknown', false],
  ])('%j belongs to the family %s', (text, family, tested) => {
    expect(describeDistribution(text)).toMatchObject({ family, tested });
  });

  it('removes quotes and backslashes', () => {
    expect(parseOsRelease('NAME="a \\"b\\" c"\n# comment\nnonsense\n')).toEqual({ NAME: 'a "b" c' });
  });
});
