import { execFile } from 'node:child_process';
import { chmod, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, it } from 'vitest';
import { endScript, gone, settled } from './jobCleanup.ts';

describe('what ends a backup job after its program', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-end-'));
    return () => rm(folder, { recursive: true });
  });

  /** Runs the script with a `virsh` whose job appears at the third look. Resolves with the commands it got. */
  const end = async (said: string, ...files: string[]): Promise<string[]> => {
    const calls = join(folder, 'calls');
    const virsh = join(folder, 'virsh');
    await writeFile(
      virsh,
      `#!/bin/sh
      echo "$3" >> ${calls}
      [ "$3" = backup-dumpxml ] || exit 0
      grep -q domjobabort ${calls} || [ "$(wc -l < ${calls})" -lt 3 ] || { echo '<domainbackup mark-1/>'; exit 0; }
      echo 'error: no domain backup job present' >&2; exit 1`,
    );
    await chmod(virsh, 0o755);
    await writeFile(join(folder, 'sleep'), '#!/bin/sh\n');
    await chmod(join(folder, 'sleep'), 0o755);
    const env = { ...process.env, PATH: `${folder}:${process.env.PATH}` };
    const running = promisify(execFile)('/bin/sh', ['-c', endScript, 'end', 'web', 'mark-1', ...files], {
      env,
    });
    running.child.stdin?.end(said);
    await running;
    const asked = await readFile(calls, 'utf8').catch(() => '');
    return asked.split('\n').filter((line) => line !== '');
  };

  it('does not wait for a job if libvirt has refused to begin it', async () => {
    expect(await end(settled)).toEqual(['backup-dumpxml']);
  });

  it('only removes the files of a job that is gone already', async () => {
    const scratch = join(folder, 'scratch');
    await writeFile(scratch, '');
    expect(await end(gone, scratch)).toEqual([]);
    expect(await readdir(folder)).not.toContain('scratch');
  });

  it('waits for a job that libvirt may still begin, since the program died or gave up before it answered', async () => {
    const look = 'backup-dumpxml';
    expect(await end('')).toEqual([look, look, look, 'domjobabort', look]);
  });
});
