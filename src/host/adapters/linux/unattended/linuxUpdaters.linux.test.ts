import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LinuxUpdaters } from './linuxUpdaters.ts';

async function hostWith(files: Record<string, string>, timer: string) {
  const root = await mkdtemp(join(tmpdir(), 'minime-updaters-'));
  onTestFinished(() => rm(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(root + path), { recursive: true });
    await writeFile(root + path, text);
  }
  const commands: string[] = [];
  const run = async (argv: readonly string[]) => {
    commands.push(argv.join(' '));
    return { code: argv.includes(`${timer}.timer`) ? 0 : 3, stdout: '', stderr: '' };
  };
  return {
    commands,
    updaters: new LinuxUpdaters({ run, must: async (argv) => (await run(argv)).stdout }, root),
  };
}

const dnf = (applies: string) => ({
  '/usr/bin/dnf-automatic': '',
  '/etc/dnf/automatic.conf': `[commands]\n# apply_updates = yes\napply_updates = ${applies}\n[base]\n`,
});
const dnf5 = {
  '/usr/bin/dnf5': '',
  '/usr/share/dnf5/dnf5-plugins/automatic.conf': '[commands]\napply_updates = no\n',
};
const cronApt = (action: string) => ({
  '/usr/sbin/cron-apt': '',
  '/etc/cron-apt/action.d/3-download': action,
});

it.each([
  ['dnf-automatic', dnf('yes'), true],
  ['dnf-automatic', dnf('no'), false],
  ['dnf-automatic-install', dnf('no'), true],
  ['dnf-automatic-download', dnf('yes'), false],
  ['dnf5-automatic', dnf5, false],
  ['dnf5-automatic', { ...dnf5, '/etc/dnf/automatic.conf': '[commands]\napply_updates=True' }, true],
  ['os-update', { '/usr/lib/systemd/system/os-update.timer': '' }, true],
  ['transactional-update', { '/usr/sbin/transactional-update': '' }, true],
])('judges and mends the timer %s with %j', async (timer, files, isRisky) => {
  const { updaters, commands } = await hostWith(files, timer);
  const risky = await updaters.risky();
  expect(risky).toEqual(isRisky ? [timer] : []);
  await updaters.restrain(risky);
  expect(await updaters.risky()).toEqual([]);
  expect(commands.includes('systemctl daemon-reload')).toBe(isRisky);
});

it.each([
  [{ '/etc/cron.weekly/opensuse.org-online_update': '' }, ['yast-online-update']],
  [cronApt('autoclean -y\ndist-upgrade -d -y -o APT::Get::Show-Upgraded=true'), []],
  [cronApt('dist-upgrade -y -o APT::Get::Show-Upgraded=true'), ['cron-apt']],
])('judges the cron job %j', async (files, expected) => {
  expect(await (await hostWith(files, '')).updaters.risky()).toEqual(expected);
});

it('starts no tool while nothing changes', async () => {
  const { updaters, commands } = await hostWith(dnf('yes'), 'dnf-automatic');
  await updaters.risky();
  const before = commands.length;
  expect(await updaters.risky()).toEqual(['dnf-automatic']);
  expect(commands).toHaveLength(before);
});
