import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { Mount } from '../../../../ports/machine.ts';
import type { Runner, RunResult } from '../../../../ports/runner.ts';
import type { DeviceSources } from '../devices/passedDevices.ts';
import type { Kernel } from '../processes/destroy.ts';
import { Virsh } from '../virsh.ts';
import { definedVm, trialVm } from './mark.ts';
import { LibvirtTrials } from './trials.ts';

const uuid = '3c0de5a1-7b42-4f19-9d06-51ab2ce87f30';
const xml = (devices = ''): string =>
  `<domain type='kvm'><name>ledger</name><uuid>${uuid}</uuid><memory unit='MiB'>512</memory>
   <os><type arch='x86_64'>hvm</type></os><devices>${devices}</devices></domain>`;
const home = { host: 'n1', addresses: [] };
const gpu = (at: string, isFree: boolean) => ({
  ...{ kind: 'pci' as const, at, type: 'GPU 10de:1eb8' },
  ...{ isFree, isOfHost: false },
});

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-trials-'));
});
afterEach(() => rm(folder, { recursive: true }));

const sourcesWith = (
  devices: Awaited<ReturnType<DeviceSources['devices']>>,
  mounts: Mount[] = [],
): DeviceSources => ({
  devices: async () => devices,
  typeAt: async () => undefined,
  blockIdentity: async () => undefined,
  hasAddress: () => false,
  mounts: () => mounts,
  isServer: () => false,
});

/** Trials with a virsh that gives this answer. `asked`: the commands of each of its processes. */
function scripted(
  answer: Partial<RunResult>,
  devices: Awaited<ReturnType<DeviceSources['devices']>> = [],
  mounts: Mount[] = [],
) {
  const asked: string[] = [];
  const run: Runner['run'] = async (argv) => {
    asked.push(argv.slice(3).join(' '));
    return { code: 0, stdout: '', stderr: '', ...answer };
  };
  const runner = { run } as Runner;
  const sources = sourcesWith(devices, mounts);
  return { asked, trials: new LibvirtTrials(runner, new Virsh(runner), folder, sources) };
}

it('removes the trial definition that a power cut has left, but not the UEFI variables that it names', async () => {
  const { asked, trials } = scripted({ stdout: `${uuid}\n${definedVm.uuid}\n` });
  await trials.clear();
  expect(asked).toContain(`undefine ${definedVm.uuid} --keep-nvram`);
});

describe('a trial', () => {
  it('takes one process of virsh, which also ends the VM', async () => {
    const { asked, trials } = scripted({ stdout: `${uuid} ledger\n\n===\nDomain created\n===\nDestroyed\n` });
    expect(await trials.run({ xml: xml(), tpm: [] }, home)).toEqual({ obstacles: [], leftOut: [] });
    expect(asked).toEqual([
      expect.stringMatching(
        new RegExp(`^list --all --uuid --name;.* create --paused ${folder}/\\S+;.* destroy ${trialVm.uuid}$`),
      ),
    ]);
    expect(await readdir(folder)).toEqual([]);
  });

  it('says why the VM did not start, and not that there was none to end', async () => {
    const { asked, trials } = scripted({
      code: 1,
      stderr: `error: Failed to create domain from /run/minime/trial/domain.xml
error: Cannot get interface MTU on 'vmbr7': No such device

error: failed to get domain '${trialVm.uuid}'
error: Domain not found: no domain with matching uuid '${trialVm.uuid}'
`,
    });
    const { obstacles } = await trials.run({ xml: xml(), tpm: [] }, home);
    expect(obstacles).toMatchObject([
      { title: 'no bridge vmbr7', cause: "Cannot get interface MTU on 'vmbr7': No such device" },
    ]);
    expect(asked).toHaveLength(1);
  });

  it('is repeated without limits on a host that cannot limit VMs', async () => {
    const written: string[] = [];
    const run: Runner['run'] = async () => {
      written.push(await readFile(join(folder, 'trial/domain.xml'), 'utf8'));
      const stderr = `error: Failed to create domain from domain.xml
error: unsupported configuration: CPU tuning is not available on this host\n`;
      return written.length === 1 ? { code: 1, stdout: '', stderr } : { code: 0, stdout: '', stderr: '' };
    };
    const runner = { run } as Runner;
    const trials = new LibvirtTrials(runner, new Virsh(runner), folder, sourcesWith([]));
    expect((await trials.run({ xml: xml(), tpm: [] }, home)).obstacles).toEqual([]);
    expect(written.map((each) => each.includes('<shares>'))).toEqual([true, false]);
  });

  it('ends the VM separately if that failed at first', async () => {
    const stderr = `error: Failed to destroy domain '${trialVm.uuid}'\nerror: Timed out\n`;
    const { asked, trials } = scripted({ code: 1, stderr });
    // Nothing confirms that the VM is off.
    await expect(trials.run({ xml: xml(), tpm: [] }, home)).rejects.toMatchObject({ kind: 'timeout' });
    expect(asked[1]).toBe(`destroy ${trialVm.uuid}`);
  });

  it('finds another VM of the same name', async () => {
    const { trials } = scripted({ stdout: 'b41d7c52-0f3e-c9a6-3d18-7e5f60a2c914 ledger\n\n===\n===\n' });
    const { obstacles } = await trials.run({ xml: xml(), tpm: [] }, home);
    expect(obstacles).toMatchObject([{ title: 'another VM is called ledger there' }]);
  });

  it('does not begin once something more urgent has', async () => {
    const { asked, trials } = scripted({});
    const options = { signal: AbortSignal.abort() };
    await expect(trials.run({ xml: xml(), tpm: [] }, home, options)).rejects.toMatchObject({
      kind: 'cancelled',
    });
    expect(asked).toEqual([]);
  });

  it('kills its VM at once when something more urgent begins', async () => {
    const urgent = new AbortController();
    const killed: number[] = [];
    let end: (result: RunResult) => void = () => undefined;
    const run: Runner['run'] = () => {
      urgent.abort();
      return new Promise((resolve) => {
        end = resolve;
      });
    };
    const kernel: Kernel = {
      processes: async () => [
        { pid: 7, uuid: trialVm.uuid },
        { pid: 8, uuid },
      ],
      kill: (pid) => {
        killed.push(pid);
        end({ code: 1, stdout: '', stderr: 'error: Failed to create domain\nerror: monitor closed\n' });
      },
    };
    const runner = { run } as Runner;
    const trials = new LibvirtTrials(runner, new Virsh(runner), folder, sourcesWith([]), kernel);
    await expect(trials.run({ xml: xml(), tpm: [] }, home, { signal: urgent.signal })).rejects.toMatchObject({
      kind: 'cancelled',
    });
    expect(killed).toEqual([7]);
  });

  it('does not take an old copy of a disk below an empty mount point for the disk', async () => {
    const at = '/no-such-folder/vms/ledger.qcow2';
    const disk = `<disk type='file' device='disk'><source file='${at}'/><target dev='vda' bus='virtio'/></disk>`;
    const known = { kind: 'file' as const, at, type: 'nfs4', server: '192.0.2.50' };
    const root = { folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false };
    const nfs = { folder: '/no-such-folder', fsType: 'nfs4', source: 'nas:/', readOnly: false };
    const run = async (mounts: Mount[]) =>
      await scripted({ stdout: 'yes\n[]' }, [], mounts).trials.run(
        { xml: xml(disk), tpm: [], devices: [known] },
        home,
      );
    expect((await run([root])).obstacles).toMatchObject([
      {
        title: 'the storage of disk vda is not mounted',
        cause: expect.stringContaining('nfs4 from 192.0.2.50'),
      },
    ]);
    expect((await run([root, nfs])).obstacles).toEqual([]);
  });

  it('does not take the file of another server for the disk', async () => {
    const path = '/no-such-folder/vms/ledger.qcow2';
    const disk = `<disk type='file' device='disk'><source file='${path}'/><target dev='vda' bus='virtio'/></disk>`;
    const nfs = {
      folder: '/no-such-folder',
      fsType: 'nfs4',
      source: 'nas2:/',
      server: '192.0.2.51',
      readOnly: false,
    };
    const { trials } = scripted({ stdout: 'yes\n[]' }, [], [nfs]);
    const run = (isSame: boolean | undefined, more = '') =>
      trials.run(
        { xml: xml(disk.replace('<target', `${more}<target`)), tpm: [] },
        { ...home, hasSameFile: async () => isSame },
      );
    const otherFile = { name: path, path, mount: 'nas2:/ at /no-such-folder' };
    expect((await run(false)).obstacles).toMatchObject([{ title: 'disk vda is another file', otherFile }]);
    expect((await run(undefined)).obstacles).toEqual([]);
    // Hosts may have copies of what is only read.
    expect((await run(false, '<readonly/>')).obstacles).toEqual([]);
  });

  it('says so if storage does not answer', async () => {
    const disk = "<disk type='file'><source file='/dead/a'/><target dev='vda'/></disk>";
    const run: Runner['run'] = async ([program]) => {
      if (program === 'virsh') return { code: 0, stdout: '', stderr: '' };
      throw new MinimeError({ kind: 'timeout', message: 'sh gave no answer within 10 s.' });
    };
    const runner = { run } as Runner;
    const trials = new LibvirtTrials(runner, new Virsh(runner), folder, sourcesWith([]));
    expect((await trials.run({ xml: xml(disk), tpm: [] }, home)).obstacles).toMatchObject([
      { title: 'the storage of disk vda does not answer' },
    ]);
  });

  it('finds out whether devices that the VM has for itself are free here', async () => {
    const passed = `<hostdev mode='subsystem' type='pci'><source>
      <address domain='0x0000' bus='0x03' slot='0x00' function='0x0'/></source></hostdev>`;
    const content = {
      ...{ xml: xml(passed), tpm: [] },
      devices: [{ kind: 'pci' as const, at: '0000:03:00.0', type: 'GPU 10de:1eb8' }],
    };
    const free = scripted({}, [gpu('0000:04:00.0', true), gpu('0000:05:00.0', false)]);
    expect(await free.trials.run(content, home)).toEqual({
      ...{ obstacles: [], leftOut: [] },
      devices: [{ type: 'GPU 10de:1eb8', needed: 1, free: 1 }],
    });
    const taken = scripted({}, [gpu('0000:04:00.0', false)]);
    expect((await taken.trials.run(content, home)).obstacles).toMatchObject([
      { title: 'no free GPU 10de:1eb8', cause: 'The VM has one for itself, and 0 of 1 there are free.' },
    ]);
    const drive = { kind: 'pci' as const, at: '0000:03:00.0', type: 'NVMe drive 8086:0a54' };
    expect((await free.trials.run({ ...content, devices: [drive] }, home)).obstacles).toMatchObject([
      { remedy: expect.stringContaining('shared storage') },
    ]);
    // Its home host did not say what it is.
    const unknown = await free.trials.run({ xml: xml(passed), tpm: [] }, home);
    expect(unknown.leftOut).toEqual(['passed-through devices']);
  });
});
