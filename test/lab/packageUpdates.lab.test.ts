import { rm, statfs, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test } from 'vitest';
import { toErrorInfo } from '../../src/contract/errors.ts';
import type { Machine } from '../../src/host/ports/machine.ts';
import type { Installation, Packages } from '../../src/host/ports/packages.ts';
import type { Runner } from '../../src/host/ports/runner.ts';
import { readIfExists } from '../../src/host/util/filesIfThere.ts';
import { apt } from '../../src/provision/packages/apt.ts';
import { linuxPackages } from '../../src/provision/packages/linuxPackages.ts';
import type { Manager } from '../../src/provision/packages/manager.ts';
import { dnf, zypper } from '../../src/provision/packages/rpm.ts';
import { ChrootHost, ensureRoot } from './package-managers/chrootHost.ts';
import { debs, type Family, rpms } from './package-managers/families.ts';

/* The port `Packages` runs the real apt, dnf and zypper here. A chroot has no systemd, so `updateUnit` and `demo:update` cover the unit. */

let root: string;
beforeAll(async () => {
  root = await ensureRoot();
});

const folder = '/run/update';
/** dnf wraps the row of a name this long. */
const library = 'library-with-a-name-so-long-that-its-row-in-a-table-must-be-wrapped-at-any-width';

async function hostWith(manager: Manager, family: Family, ...names: string[]) {
  const host = await ChrootHost.from(root, 'updates');
  await host.sh(`mkdir -p ${folder}; touch --date='40 days ago' ${folder}/old.log`);
  await host.sh([...names.map((name) => family.offer(name, 1)), family.installAll].join('\n'));
  // rpm notes the time of an installation in whole seconds.
  const bootedAt = Date.now();
  await sleep(1000);
  const run: Runner['run'] = async (argv) => {
    if (argv[0] === 'systemctl') return { code: 3, stdout: 'inactive\n', stderr: '' };
    return await host.exec(argv[0] === 'systemd-run' ? argv.slice(-2) : [...argv]);
  };
  const must: Runner['must'] = async (argv) => {
    const { code, stdout, stderr } = await run(argv);
    if (code !== 0) throw new Error(stderr);
    return stdout;
  };
  const boot: { free?: number } = {};
  const machine = {
    identity: async () => ({ hostname: 'n1', bootedAt }),
    space: async () => ({ free: boot.free ?? (await statfs(host.root)).bavail * 4096 }),
  } as unknown as Machine;
  const files = {
    read: (path: string) => readIfExists(host.root + path),
    write: (path: string, text: string) => writeFile(host.root + path, text),
    remove: (path: string) => rm(host.root + path, { force: true }),
  };
  const options = { runner: { run, must }, machine, files, folder };
  return { host, boot, packages: linuxPackages(manager, options) };
}

async function install(packages: Packages, id = 'first'): Promise<Installation> {
  await packages.refresh({ download: true });
  await packages.install(id);
  return await packages.installation(id);
}

const refusalOf = (work: Promise<unknown>) => work.then(() => undefined, toErrorInfo);

describe.each([
  ['apt', apt, debs, 'linux-image-amd64'],
  ['dnf', dnf, rpms, 'kernel-core'],
  ['zypper', zypper, rpms, 'kernel-default'],
] as const)('%s', (_name, manager, family, kernel) => {
  test('lists and installs updates, and keeps a configuration file that the admin has changed', async () => {
    const { host, packages } = await hostWith(manager, family, 'tool', library);
    await packages.refresh();
    expect(await packages.pending()).toEqual({
      updates: [],
      obstacles: [],
      needsReboot: false,
      isUnfinished: false,
    });
    await host.sh(`echo mine >/etc/tool.conf\n${family.offer('tool', 2)}\n${family.offer(library, 3)}`);
    await packages.refresh();
    const { updates } = await packages.pending();
    expect(updates.map(({ name, to }) => `${name} ${to}`).sort()).toEqual([`${library} 3-1`, 'tool 2-1']);
    expect(await packages.installation('first')).toEqual({ state: 'none' });
    expect(await install(packages)).toEqual({ state: 'done' });
    expect(await packages.pending()).toMatchObject({ updates: [], needsReboot: false, isUnfinished: false });
    expect(await host.sh(`cat /etc/tool.conf /etc/${library}.conf`)).toBe('mine\n3');
    expect(await host.sh(`ls ${folder}`)).toBe('first.exit\nfirst.log\nfirst.sh');
  });

  test('a kernel needs room in /boot, and then a reboot', async () => {
    const { host, packages, boot } = await hostWith(manager, family, kernel);
    const after = family === debs ? 'touch /run/reboot-required' : 'true';
    await host.sh(
      `truncate --size=10M /boot/vmlinuz-1 /boot/initrd.img-1\n${family.offer(kernel, 2, after)}`,
    );
    await packages.refresh();
    boot.free = 15 * 2 ** 20;
    expect((await packages.pending()).obstacles).toMatchObject([
      { message: expect.stringContaining('/boot') },
    ]);
    boot.free = 30 * 2 ** 20;
    expect(await packages.pending()).toMatchObject({ obstacles: [], needsReboot: false });
    expect(await install(packages)).toEqual({ state: 'done' });
    expect(await packages.pending()).toMatchObject({ updates: [], needsReboot: true });
  });

  test('a mirror that is gone, or lacks a package, is named as the cause', async () => {
    const { host, packages } = await hostWith(manager, family, 'tool');
    await host.sh(`${family.offer('tool', 2)}\nfind /srv/updates -name 'tool[-_]2*' -delete`);
    const ofMirror = { remedy: expect.stringContaining('reaches its mirrors') };
    expect(await refusalOf(packages.refresh({ download: true }))).toMatchObject(ofMirror);
    await host.sh('rm -r /srv/updates');
    expect(await refusalOf(packages.refresh())).toMatchObject(ofMirror);
  });

  test('a package whose script fails is a failure, and a mended one completes the update', async () => {
    const { host, packages } = await hostWith(manager, family, 'tool');
    await host.sh(family.offer('tool', 2, 'exit 1'));
    expect(await install(packages)).toMatchObject({
      state: 'failed',
      error: { cause: expect.stringContaining('tool'), remedy: expect.stringContaining(manager.byHand) },
    });
    const { updates, isUnfinished } = await packages.pending();
    expect(updates.length > 0 || isUnfinished).toBe(true);
    await host.sh(family.offer('tool', 3));
    expect(await install(packages, 'second')).toEqual({ state: 'done' });
    expect(await packages.pending()).toMatchObject({ updates: [], isUnfinished: false });
  });

  test('a lock that another program holds makes it busy', async () => {
    const { host, packages } = await hostWith(manager, family, 'tool');
    await host.sh(family.offer('tool', 2));
    // dnf and zypper look for the process that their lock names, so it must be in the namespace of the command.
    const holder = `import fcntl, os, subprocess, sys
os.makedirs('/var/cache/dnf', exist_ok=True)
for path in '/run/zypp.pid', '/var/cache/dnf/metadata_lock.pid':
    with open(path, 'w') as file: file.write(str(os.getpid()))
lock = open('/var/lib/apt/lists/lock', 'w')
fcntl.lockf(lock, fcntl.LOCK_EX)
sys.exit(subprocess.call(sys.argv[1:]))`;
    const { answer } = host;
    host.answer = (argv, options) => answer(['python3', '-c', holder, ...argv], options);
    expect(await refusalOf(packages.refresh())).toMatchObject({
      kind: 'busy',
      remedy: expect.stringContaining('Do not delete its lock'),
    });
  });
});
