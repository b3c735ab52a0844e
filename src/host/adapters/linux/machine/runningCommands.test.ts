import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findRunningCommands } from './runningCommands.ts';

it("finds root's processes of vmcl under every name that Node has, and no others", async () => {
  const proc = await mkdtemp(join(tmpdir(), 'minime-proc-'));
  onTestFinished(() => rm(proc, { recursive: true }));
  const processes = [
    ['node', 0, '/usr/bin/node /usr/lib/minime/vmcl.cjs backup restore web'],
    ['MainThread', 0, 'node --jitless vmcl.cjs import a.ova'],
    ['node-MainThread', 0, 'node /usr/lib/minime/vmcl.cjs agent'],
    ['node', 1000, 'node /usr/lib/minime/vmcl.cjs backup run web'],
    ['less', 0, 'less /usr/lib/minime/vmcl.cjs'],
    ['node', 0, 'node server.js backup run'],
  ];
  for (const [pid, [name, uid, line]] of processes.entries()) {
    await mkdir(join(proc, `${pid}`));
    await writeFile(join(proc, `${pid}/comm`), `${name}\n`);
    await writeFile(join(proc, `${pid}/status`), `Uid:\t${uid}\t${uid}\t${uid}\t${uid}\n`);
    await writeFile(join(proc, `${pid}/cmdline`), `${line.replaceAll(' ', '\0')}\0`);
  }
  // This process has ended since the folder was listed.
  await mkdir(join(proc, '9'));
  expect(await findRunningCommands(proc)).toEqual([
    { pid: 0, words: ['backup', 'restore', 'web'] },
    { pid: 1, words: ['import', 'a.ova'] },
    { pid: 2, words: ['agent'] },
  ]);
});
