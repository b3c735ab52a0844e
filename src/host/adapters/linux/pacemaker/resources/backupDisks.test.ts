import { describe, expect, it } from 'vitest';
import type { BackupDiskSpec } from '../../../../../contract/backups/backupDisk.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parseConfiguration } from '../configuration.ts';
import { parseCrmMon } from '../crmMon.ts';
import { BackupDisks, backupDiskXml } from './backupDisks.ts';

const san: BackupDiskSpec = { name: 'san-1', uuid: '0b7e4a51-9d3e-4a1f-8c2b-4d6e6f2d3c1a' };

describe('backup disks in the CIB', () => {
  it('are read as they were written, and other file systems are ignored', () => {
    const other = backupDiskXml(san).replaceAll('backup-disk-san-1', 'backup-disk-Other');
    const xml = `<configuration><resources>${backupDiskXml(san)}${other}</resources></configuration>`;
    expect(parseConfiguration(xml).backupDisks).toEqual([san]);
  });

  it('do not cause fencing if they cannot be unmounted', () => {
    expect(backupDiskXml(san)).toMatch(/<op [^>]*name="stop"[^>]*on-fail="block"/);
  });

  it('are where crm_mon reports them', () => {
    const { backupDisks } = parseCrmMon(
      `<pacemaker-result><resources>
        <resource id="backup-disk-san-1" resource_agent="ocf:heartbeat:Filesystem" role="Started" failed="false"><node name="n2"/></resource>
        <resource id="www" resource_agent="ocf:heartbeat:Filesystem" role="Started" failed="false"><node name="n2"/></resource>
      </resources></pacemaker-result>`,
    );
    expect([...backupDisks]).toEqual([['san-1', { on: 'n2', state: 'started' }]]);
  });
});

it('is unmounted before Pacemaker forgets that a failed stop must not fence the host', async () => {
  const ran: string[] = [];
  const run: Runner['run'] = async (argv) => {
    ran.push(
      argv.find((word) => ['--query', '--set-parameter', '--locate', '--delete'].includes(word)) ?? '',
    );
    const isGone = ran.length > 3;
    const stdout = `resource x ${isGone ? 'is NOT running' : 'is running on: n2'}`;
    return { code: 0, stdout, stderr: '' };
  };
  const must: Runner['must'] = async (argv) => (await run(argv)).stdout;
  await new BackupDisks({ run, must } as Runner).remove('san-1');
  expect(ran).toEqual(['--query', '--set-parameter', '--locate', '--locate', '--delete']);
});

describe('adding a backup disk', () => {
  /** A CIB with a resource of this name. `isSame`: true if it is for the same disk. */
  const known = (isSame: boolean): BackupDisks => {
    const run: Runner['run'] = async (argv) => ({
      code: argv.includes('--create') ? 108 : isSame ? 0 : 105,
      ...{ stdout: '', stderr: '' },
    });
    return new BackupDisks({ run, must: async () => '' } as unknown as Runner);
  };

  it('can be repeated', async () => {
    await expect(known(true).add(san)).resolves.toBeUndefined();
  });

  it('is refused if another disk has that name', async () => {
    await expect(known(false).add(san)).rejects.toMatchObject({ kind: 'conflict' });
  });
});
