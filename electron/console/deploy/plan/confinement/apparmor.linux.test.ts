import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { apparmorFileOf } from '../../../../../src/provision/apparmor.ts';
import { execute } from '../../execute/execute.ts';
import { probeOf } from '../../facts/probe.ts';
import { ScriptedHost } from '../../testing/scriptedHost.ts';
import { apparmorRemovalSteps } from './apparmor.ts';
import { confinementSteps } from './confinement.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};
const line = '/run/minime/restore-points.sock rw, # added by Minime\n';
const [own, local] = ['abstractions/libvirt-qemu.d/minime', 'local/abstractions/libvirt-qemu'];

it.each([
  ['include if exists <abstractions/libvirt-qemu.d>', own, null, null],
  [`#include <${local}>`, local, '', ''],
  [`#include <${local}>`, local, '/dev/kvmfr0 rw, # mine', '/dev/kvmfr0 rw, # mine\n'],
])(
  'with "%s", the line goes into %s once, and removal takes only that',
  async (include, name, before, after) => {
    const root = await mkdtemp(join(tmpdir(), 'minime-apparmor-'));
    onTestFinished(() => rm(root, { recursive: true }));
    const put = async (path: string, text: string): Promise<void> => {
      await mkdir(dirname(root + path), { recursive: true });
      await writeFile(root + path, text);
    };
    const path = `/etc/apparmor.d/${name}`;
    await put('/sys/module/apparmor/parameters/enabled', 'Y\n');
    await put('/etc/apparmor.d/abstractions/libvirt-qemu', `  /dev/kvm rw,\n  ${include}\n`);
    if (before !== null) await put(path, before);
    const remote = new ScriptedHost('n1');
    remote.readFile = (file) => readFile(root + file).catch(() => null);
    remote.answer = ([tool = '', ...args]) => ({
      stdout: String(
        execFileSync(
          tool,
          args.map((arg) => (arg.startsWith('/etc/') ? root + arg : arg)),
        ),
      ),
    });
    const [node, probe] = [{ name: 'n1', hostId: 'n1', remote }, probeOf(remote)];

    const steps = confinementSteps(node, { selinux: false, apparmorFile: await apparmorFileOf(probe) }, []);
    await execute(steps, context);
    await execute(steps, context);
    expect(await probe.text(path)).toBe((after ?? '') + line);
    await execute(await apparmorRemovalSteps(node, probe), context);
    expect(await probe.text(path)).toBe(after);
  },
);
