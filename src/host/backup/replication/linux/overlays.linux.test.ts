import { lstat, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { overlayOf } from '../../../replicas/localDisks.ts';
import { web } from '../../../testing/fakeCluster.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { commitOverlays } from './overlays.ts';

/** The VM is no longer defined, so only its files decide. `commands` gets the tools that are run. */
async function withDisk() {
  const folder = await mkdtemp(join(tmpdir(), 'minime-overlays-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'web.qcow2');
  const commands: string[] = [];
  const runner = { must: async (argv: string[]) => String(commands.push(argv.slice(0, 2).join(' '))) };
  const tools = { host: new FakeHost(folder).host, runner } as unknown as Parameters<
    typeof commitOverlays
  >[0];
  const commit = () => commitOverlays(tools, web.uuid, [{ target: 'vda', path }]);
  return { overlay: overlayOf(path), commands, commit };
}

it('merges an overlay once, and then removes it', async () => {
  const { overlay, commands, commit } = await withDisk();
  await writeFile(overlay, 'writes');
  await commit();
  await commit();
  expect(commands).toEqual(['qemu-img commit']);
  await expect(lstat(overlay)).rejects.toMatchObject({ code: 'ENOENT' });
});

it('keeps an overlay that cannot be looked at', async () => {
  const { overlay, commit } = await withDisk();
  // A link to itself fails with another error than "missing", as a failing disk does.
  await symlink(overlay, overlay);
  await expect(commit()).rejects.toMatchObject({ code: 'ELOOP' });
  expect((await lstat(overlay)).isSymbolicLink()).toBe(true);
});
