import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { localHost } from '../testing/localHost.ts';
import { checkFolderLocks } from './folderLocks.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-folder-locks-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  [['perl'], 'vers=4.2', 'ok storage-locks'],
  [['perl'], 'vers=3,local_lock=none', 'error storage-locks-never-end'],
  [['perl', 'python3'], 'vers=3,local_lock=none', 'error storage-locks-not-tried'],
  [['perl', 'python3'], 'vers=3,nolock,local_lock=all', 'warning storage-locks-not-tried'],
  [['perl', 'python3'], 'vers=4.2', 'warning storage-locks-not-tried'],
])('if one host lacks %j, NFS with %s gives %s', async (missing, options, expected) => {
  const stdout = `device nas:/vms mounted on / with fstype nfs\n\topts:\trw,${options}\n`;
  const nodes = [localHost('n1', missing), localHost('n2')].map((remote) => {
    const { answer, label: name } = remote;
    remote.answer = (argv, more) =>
      argv.includes('/proc/self/mountstats') ? { stdout } : answer(argv, more);
    return { name, hostId: name, remote };
  });
  const findings = await checkFolderLocks(folder, nodes, new AbortController().signal);
  expect(findings.map(({ severity, id }) => `${severity} ${id}`)).toEqual([expected, expected]);
  expect(readdirSync(folder)).toEqual([]);
});
