import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { turnOf, updateRunSchema } from '../../src/contract/cluster/update.ts';
import { LabConsole } from '../support/labConsole.ts';
import { must } from './command.ts';
import { Lab } from './lab.ts';
import { sharedMountPoint } from './names.ts';
import { ChrootHost, ensureRoot } from './package-managers/chrootHost.ts';
import { rpms } from './package-managers/families.ts';
import { repository, setUpAlone } from './recovery/hosts.ts';

/* A single host updates itself with the real dnf and zypper, in the real unit. Their packages are in a chroot. */

let lab: Lab;
let root: string;
beforeAll(async () => {
  root = await ensureRoot();
  lab = await Lab.fresh({ name: process.env.MINIME_LAB ?? 'unit', hosts: 1 });
  const console_ = await LabConsole.open(lab);
  try {
    await setUpAlone(console_, { make: true });
  } finally {
    await console_.close();
  }
  return () => lab.down();
});

const sh = async (script: string) => (await lab.exec('n1', ['sh', '-ec', script])).trim();
const runNow = async () =>
  updateRunSchema.parse(JSON.parse((await lab.run('n1', ['vmcl', 'update', 'status', '--json'])).stdout));
const minutes = { timeout: 300_000, interval: 1000 };

/** Makes n1 a host of that distribution, on which version 2 of `tool` waits. Resolves with the root of its packages. */
async function become(distribution: string): Promise<string> {
  const chroot = await ChrootHost.from(root, 'updates');
  await chroot.sh([rpms.offer('tool', 1), rpms.installAll, rpms.offer('tool', 2)].join('\n'));
  await must(['cp', '-a', chroot.root, join(lab.sharedDirectory, distribution)]);
  const inside = `${sharedMountPoint}/${distribution}`;
  await sh(`rm /etc/os-release; echo ID=${distribution} >/etc/os-release
    mount -t proc proc ${inside}/proc; mount --rbind /dev ${inside}/dev
    for tool in dnf zypper rpm; do
      printf '#!/bin/sh\\ncat /proc/self/cgroup >>/run/%s.cgroups\\nexec chroot ${inside} %s "$@"\\n' $tool $tool >/usr/bin/$tool
      chmod 755 /usr/bin/$tool
    done
    systemctl restart minime-agent`);
  return inside;
}

test.each([
  ['dnf', 'rhel'],
  ['zypper', 'sles'],
])('%s installs the updates in the unit', async (tool, distribution) => {
  const inside = await become(distribution);
  expect(await sh('vmcl update preview')).toMatch(/tool .*2-1/);
  await sh('vmcl update begin --yes');
  await expect.poll(async () => (await runNow()).state, minutes).not.toBe('running');
  expect(await runNow()).toMatchObject({ state: 'done' });
  expect(await sh(`cat ${inside}/etc/tool.conf`)).toBe('2');
  expect(await sh(`cat /run/${tool}.cgroups`)).toContain('minime-update.service');
});

test('the update waits for a restore that an admin has typed in a shell', async () => {
  await lab.addVm('n1', { name: 'web' });
  await sh(`vmcl backup run web -r ${repository}`);
  const inside = await become('fedora');
  // A stopped process stands for a restore that takes hours. The pattern must not match this script,
  // which is the command line of the process until it has become Node.
  const pid = await sh(`mkdir /var/tmp/restored
    setsid vmcl backup restore web -r ${repository} --into /var/tmp/restored </dev/null >/run/restore.log 2>&1 &
    until grep -q 'vmcl[.]cjs' /proc/$!/cmdline; do :; done; kill -STOP $!; echo $!`);
  await sh('vmcl update begin --yes');
  const waitsFor = async () => {
    const run = await runNow();
    return run.state === 'running' ? turnOf(run)?.detail : run.state;
  };
  await expect.poll(waitsFor, minutes).toMatch(/restore|done|stopped/);
  expect(await waitsFor()).toBe('The command "vmcl backup restore" is under way on n1.');
  expect(await sh(`cat ${inside}/etc/tool.conf`)).toBe('1');
  await sh(`kill -CONT ${pid}`);
  await expect.poll(waitsFor, minutes).toBe('done');
  expect(await sh('cat /run/restore.log')).toContain('Restored from');
  expect(await sh(`cat ${inside}/etc/tool.conf`)).toBe('2');
});
