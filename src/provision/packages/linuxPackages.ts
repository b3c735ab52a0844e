import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';
import { hourMs, minuteMs } from '../../util/units.ts';
import { firstOf, formatBytes } from '../../util/words.ts';
import { apt } from './apt.ts';
import { explain } from './explain.ts';
import type { Manager } from './manager.ts';
import { bringsKernel, type Installation, type Packages } from './packages.ts';
import { dnf, zypper } from './rpm.ts';
import type { PackageTools, RunResult } from './tools.ts';

const unit = 'minime-update.service';
const reading = { timeoutMs: 2 * minuteMs };

/** Debian also offers dnf and zypper as packages, so the distribution decides, and not what is installed. */
export async function findManager(runner: PackageTools['runner']): Promise<Manager> {
  const script = '. /etc/os-release; echo "$ID $ID_LIKE"';
  const family = await runner.must(['sh', '-c', script]);
  if (/\b(debian|ubuntu)\b/.test(family)) return apt;
  if (/\b(rhel|fedora|centos)\b/.test(family)) return dnf;
  if (/\b(suse|opensuse|sles)\b/.test(family)) return zypper;
  throw new MinimeError({
    kind: 'unsupported',
    message: `Minime does not know the package manager of this distribution (${family.trim()}).`,
    cause: 'It works with apt, dnf and zypper.',
    remedy: 'Update this host by hand, while it is in maintenance.',
  });
}

export function linuxPackages(manager: Manager, { runner, machine, files, folder }: PackageTools): Packages {
  const failed = async (what: string, output: string): Promise<ErrorInfo> =>
    explain(manager, (await machine.identity()).hostname, what, output);
  const refusal = async (what: string, { stdout, stderr }: RunResult): Promise<MinimeError> =>
    new MinimeError(await failed(what, `${stdout}\n${stderr}`));
  const must = async (what: string, argv: readonly string[], timeoutMs: number): Promise<void> => {
    const result = await runner.run(argv, { timeoutMs });
    if (result.code !== 0) throw await refusal(what, result);
  };
  const stateNow = async (): Promise<ReturnType<Manager['state']['parse']>> =>
    manager.state.parse(await runner.must(manager.state.argv, reading), (await machine.identity()).bootedAt);
  const fileOf = (id: string, ending: 'sh' | 'log' | 'exit'): string => `${folder}/${id}.${ending}`;

  const installation = async (id: string): Promise<Installation> => {
    // The unit is asked first: once it has ended, its exit code is written.
    const active = (await runner.run(['systemctl', 'is-active', unit])).stdout.trim();
    if (['active', 'activating', 'deactivating'].includes(active)) return { state: 'running' };
    if (active === '') throw new MinimeError({ kind: 'busy', message: 'systemd does not answer.' });
    const code = (await files.read(fileOf(id, 'exit')))?.trim();
    if (code === '0') return { state: 'done' };
    if (code === undefined)
      return { state: (await files.read(fileOf(id, 'log'))) === undefined ? 'none' : 'lost' };
    const output = await runner.must(['tail', '--bytes=200000', fileOf(id, 'log')]);
    return { state: 'failed', error: await failed('install the updates', output) };
  };

  return {
    async refresh({ download = false } = {}) {
      await must('fetch the package lists', manager.refresh, 5 * minuteMs);
      if (download && !(await stateNow()).isUnfinished)
        await must('download the updates', manager.download, hourMs);
    },
    async pending() {
      const result = await runner.run(manager.list.argv, reading);
      const listed = manager.list.parse(result);
      if (listed === undefined) throw await refusal('list the updates', result);
      const { updates, removals, heldBack } = listed;
      const { hostname } = await machine.identity();
      const obstacles = [
        ...(removals.length === 0 ? [] : [wouldRemove(hostname, removals, manager)]),
        ...(bringsKernel(updates) ? await bootObstacles(runner, machine, hostname) : []),
      ];
      return { updates, heldBack, obstacles, ...(await stateNow()) };
    },
    async install(id) {
      if ((await installation(id)).state !== 'none') return;
      const script = [
        `exec </dev/null >'${fileOf(id, 'log')}' 2>&1`,
        'export LC_ALL=C.UTF-8 LANGUAGE=C HOME=/root',
        // A boot empties the folder, but a host may run for years.
        `find '${folder}' -type f -mtime +30 -delete`,
        `(\n${manager.install}\n)`,
        `echo $? >'${fileOf(id, 'exit')}'`,
      ];
      await files.write(fileOf(id, 'sh'), `${script.join('\n')}\n`);
      // From here on, a unit that has ended without an exit code counts as lost.
      await files.write(fileOf(id, 'log'), '');
      const described = [`--unit=${unit}`, '--description=Minime: install the updates of this host'];
      try {
        await runner.must(
          ['systemd-run', '--quiet', '--collect', ...described, '/bin/sh', fileOf(id, 'sh')],
          reading,
        );
      } catch (error) {
        await files.remove(fileOf(id, 'log'));
        throw error;
      }
    },
    installation,
    async reboot() {
      // `systemctl reboot` asks logind first, and molly-guard replaces `reboot`. Either may refuse.
      await runner.must([
        'systemctl',
        'start',
        '--no-block',
        '--job-mode=replace-irreversibly',
        'reboot.target',
      ]);
    },
  };
}

const wouldRemove = (host: string, removals: readonly string[], { byHand }: Manager): ErrorInfo => ({
  kind: 'conflict',
  message: `The updates of ${host} would remove ${firstOf(removals, 5)}.`,
  cause: 'Minime removes no package unasked.',
  remedy: `Put ${host} into maintenance, and run "${byHand}" there. Or hold back the package that conflicts.`,
});

/** A new kernel takes about as much as the largest one so far, and its initramfs is written beside the old one. */
async function bootObstacles(
  runner: PackageTools['runner'],
  machine: PackageTools['machine'],
  host: string,
): Promise<ErrorInfo[]> {
  const { stdout } = await runner.run([
    'find',
    '/boot',
    '-maxdepth',
    '1',
    '-type',
    'f',
    '-printf',
    '%s %f\\n',
  ]);
  const files = [...stdout.matchAll(/^(\d+) (?!.*rescue)(.+)$/gm)];
  const largest = (pattern: RegExp): number =>
    Math.max(0, ...files.flatMap(([, bytes, name = '']) => (pattern.test(name) ? Number(bytes) : [])));
  const needed = Math.ceil(
    1.2 * (largest(/^vmlinu[xz]/) + largest(/^(initrd|initramfs)/) + largest(/^System\.map/)),
  );
  if (needed === 0) return [];
  const { free } = await machine.space('/boot');
  if (free >= needed) return [];
  return [
    {
      kind: 'storage',
      message: `/boot on ${host} has no room for the new kernel.`,
      cause: `It has ${formatBytes(free)} free, and a kernel takes about ${formatBytes(needed)}.`,
      remedy: `Remove kernels that you no longer need from ${host}. Keep the one that runs: "uname -r".`,
    },
  ];
}
