import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Runner } from '../../../ports/runner.ts';
import * as cleanup from './jobCleanup.ts';
import { beginBest, beginJob, folderOf } from './runningVm.ts';

const definition =
  "<domain type='kvm' id='7' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>\n</domain>\n";
const vm = { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', definition };

it('the folder of a running VM is told from those of earlier runs, and libvirt asked only if that needs its name', async () => {
  const asked: string[] = [];
  const run: Runner['run'] = async (argv) => {
    asked.push(argv.slice(3).join(' '));
    return { code: 0, stdout: 'web-server\n\n', stderr: '' };
  };
  const virsh = new Virsh({ run } as Runner);
  const folder = (...names: string[]): Promise<string> => folderOf(virsh, vm, names);
  expect(await folder('domain-77-mail', 'domain-7-web-server')).toMatch(/\/domain-7-web-server$/);
  expect(asked).toEqual([]);
  expect(await folder('domain-7-mail', 'domain-7-web', 'domain-7-web-server')).toMatch(/-web-server$/);
  expect(asked).toEqual([`domname ${vm.uuid}`]);
  const off = { ...vm, definition: "<domain type='kvm'>\n</domain>\n" };
  await expect(folderOf(virsh, off, ['domain-7-web-server'])).rejects.toThrow('does not run');
});

it('a VM that stops while its backup begins is the reason why there is none', async () => {
  const asked: (string | undefined)[] = [];
  const run: Runner['run'] = async (argv) => {
    asked.push(argv[3]);
    return argv[3] === 'domstate'
      ? { code: 0, stdout: 'shut off (crashed)\n', stderr: '' }
      : { code: 1, stdout: '', stderr: 'error: Requested operation is not valid: domain is not running\n' };
  };
  const plan = { socket: '/run/nbd', scratch: (target: string) => `/scratch/${target}`, disks: [] };
  const begun = beginBest(new Virsh({ run } as Runner), vm.uuid, plan, {
    checkpoint: 'new',
    last: undefined,
  });
  await expect(begun).rejects.toMatchObject({ kind: 'conflict' });
  expect(asked).toEqual(['backup-begin', 'domstate']);
});

it.each(['destroyed', 'crashed', 'migrated'])(
  'a VM that is %s while its job begins keeps no checkpoint',
  async (reason) => {
    const state = await mkdtemp(join(tmpdir(), 'minime-job-'));
    onTestFinished(async () => {
      vi.restoreAllMocks();
      await rm(state, { recursive: true });
    });
    await mkdir(join(state, 'domain-7-web'));
    vi.spyOn(libvirtPaths, 'state', 'get').mockReturnValue(state);
    vi.spyOn(cleanup, 'jobCleanup').mockReturnValue({
      write: () => undefined,
      run: async () => ({ code: 0 }),
    });
    const disk = '<disk><driver type="qcow2"/><source file="/web"/><target dev="vda"/></disk>';
    const answers = {
      dumpxml: `<domain id='7'><devices>${disk}</devices></domain>`,
      domstate: `shut off (${reason})`,
    };
    const asked = [];
    const run = async ([, , , command]) => {
      asked.push(command);
      return command.startsWith('backup-')
        ? { code: 1, stdout: '', stderr: 'error: domain is not running' }
        : { code: 0, stdout: answers[command] ?? '', stderr: '' };
    };
    const host = { clock: { elapsed: () => 0 }, config: async () => undefined, paths: { run: state } };
    const deps = { host, runner: { run }, virsh: new Virsh({ run }), scratch: {} };
    const options = { repositoryId: 'r', last: 'minime-r-1', tracked: new Map(), excluded: [] };
    await expect(beginJob(deps, vm.uuid, options)).rejects.toHaveProperty(
      'kind',
      reason === 'migrated' ? 'busy' : 'conflict',
    );
    expect(asked.filter((command) => /create|delete/.test(command))).toEqual([
      'checkpoint-create',
      'checkpoint-delete',
    ]);
  },
);
