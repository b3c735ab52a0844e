import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it('the trial definition is removed if the restore is killed while libvirt works on it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-refusal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(
    join(folder, 'virsh'),
    `cd '${folder}'
    case $1 in
      define) kill -9 $PPID; sleep 0.2; touch defined;;
      undefine) rm defined && echo "$*" >removed;;
    esac`,
  );
  const program = `
    import { execFileSync } from 'node:child_process';
    import { refusalOf } from '${join(import.meta.dirname, 'refusal.ts')}';
    const argv = (args) => ['sh', '${folder}/virsh', ...args];
    await refusalOf({ argv, run: (args) => execFileSync('sh', argv(args).slice(1)) }, '<domain/>');`;
  const { signal } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', program], {
    env: { ...process.env, TMPDIR: folder, TSX_DISABLE_CACHE: '1' },
  });
  expect(signal).toBe('SIGKILL');
  await expect
    .poll(() => readFileSync(join(folder, 'removed'), 'utf8'), { timeout: 10_000 })
    .toContain('--keep-nvram');
});
