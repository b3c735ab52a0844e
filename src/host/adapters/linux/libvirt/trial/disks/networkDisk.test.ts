import { describe, expect, it } from 'vitest';
import { parseXml, type XmlElement } from '../../../../../../util/xml.ts';
import type { RunOptions, RunResult } from '../../../../../ports/runner.ts';
import type { Reach } from '../../migration/migrationRoute.ts';
import { imageOf, judgeNetworkDisk } from './networkDisk.ts';
import type { Secret } from './secrets.ts';

const disk = (source: string, more = ''): XmlElement =>
  parseXml(`<disk type='network'>${more}${source}<target dev='vdb'/></disk>`, 'disk');
const ceph = disk(
  "<source protocol='rbd' name='vms/data'><host name='192.0.2.31' port='6789'/></source>",
  "<auth username='vms'><secret type='ceph' usage='vms'/></auth>",
);
const nbd = disk("<source protocol='nbd' name='data'><host name='192.0.2.40'/></source>");
const iscsi = disk(
  "<source protocol='iscsi' name='iqn.2026-12.lab:vms/1'><host name='192.0.2.50'/></source>",
);

async function judge(
  which: XmlElement,
  { secret = { value: 'a2V5' }, answer = {}, port: portAnswer = 'open' }: Partial<Answers> = {},
) {
  const asked: { command: string; input: string | undefined }[] = [];
  const reached: string[] = [];
  const obstacles = await judgeNetworkDisk(which, {
    secrets: new Map([['vms', secret]]),
    runner: {
      run: async (argv: readonly string[], { input }: RunOptions = {}) => {
        asked.push({ command: argv.join(' '), input });
        return { code: 0, stdout: '', stderr: '', ...answer };
      },
    },
    reach: async (host, port) => {
      reached.push(`${host}:${port}`);
      return portAnswer;
    },
  });
  return { asked, reached, found: obstacles?.map(({ title, cause }) => `${title}: ${cause}`) };
}

interface Answers {
  secret: Secret;
  answer: Partial<RunResult>;
  port: Awaited<ReturnType<Reach>>;
}

describe('a disk that QEMU reaches over the network', () => {
  it('is opened with its secret, which no argument contains', async () => {
    const { asked, found } = await judge(ceph);
    expect(found).toEqual([]);
    expect(asked).toMatchObject([{ input: 'a2V5', command: expect.stringContaining('"pool":"vms"') }]);
    expect(asked[0]?.command).not.toContain('a2V5');
  });

  it.each<[string, Partial<RunResult>, string]>([
    [
      'refuses the VM',
      {
        code: 1,
        stderr: 'qemu-img: Could not open \'json:{"driver":"raw"}\': error connecting: Permission denied\n',
      },
      'disk vdb cannot be reached: error connecting: Permission denied',
    ],
    [
      'does not answer',
      { code: 137, stderr: 'Killed\n' },
      'disk vdb cannot be reached: The storage gave no answer within 10 s.',
    ],
    [
      'does not answer, with the Rust coreutils',
      { code: 124, stderr: '' },
      'disk vdb cannot be reached: The storage gave no answer within 10 s.',
    ],
    [
      'needs a driver that is not installed',
      {
        code: 1,
        stderr:
          "qemu: module block-block-rbd not found\nqemu-img: Could not open 'json:{}': Unknown driver 'rbd'\n",
      },
      'its QEMU cannot use disk vdb: It has no driver for rbd.',
    ],
  ])('%s', async (_what, answer, problem) => {
    expect((await judge(ceph, { answer })).found).toEqual([problem]);
  });

  it('is unknown if libvirt keeps its secret to itself, and a missing secret is reported elsewhere', async () => {
    expect(await judge(ceph, { secret: 'private' })).toMatchObject({ asked: [], found: undefined });
    expect(await judge(ceph, { secret: 'missing' })).toMatchObject({ asked: [], found: [] });
    expect((await judge(disk("<source protocol='vxhs' name='a'/>"))).found).toBeUndefined();
  });

  it('is not opened if its server may take only one client', async () => {
    expect(await judge(nbd)).toEqual({ asked: [], reached: ['192.0.2.40:10809'], found: [] });
    for (const port of ['refused', 'blocked'] as const)
      expect((await judge(nbd, { port })).found).toEqual([
        'disk vdb cannot be reached: Nothing answers at 192.0.2.40:10809.',
      ]);
    expect((await judge(iscsi, { port: 'blocked' })).found).toEqual([
      'disk vdb cannot be reached: Nothing answers at 192.0.2.50:3260.',
    ]);
    const { asked, reached } = await judge(iscsi, { answer: { code: 1, stderr: 'Connection refused' } });
    expect(reached).toEqual(['192.0.2.50:3260']);
    // Only shows whether the driver is there.
    expect(asked.map(({ command }) => command).join('')).not.toContain('192.0.2.50');
  });

  it('is named as libvirt names it to QEMU', () => {
    expect(imageOf(ceph, true)).toEqual({
      driver: 'rbd',
      pool: 'vms',
      image: 'data',
      server: [{ host: '192.0.2.31', port: '6789' }],
      user: 'vms',
      'key-secret': 'key',
      'auth-client-required': ['cephx', 'none'],
    });
    const gluster = disk("<source protocol='gluster' name='vol/web/a.img'><host name='g1'/></source>");
    expect(imageOf(gluster, false)).toEqual({
      driver: 'gluster',
      volume: 'vol',
      path: 'web/a.img',
      server: [{ type: 'inet', host: 'g1', port: '24007' }],
    });
    const medium = disk("<source protocol='https' name='iso/a.iso'><host name='web'/></source>");
    expect(imageOf(medium, false)).toEqual({ driver: 'https', url: 'https://web:443/iso/a.iso' });
  });
});
