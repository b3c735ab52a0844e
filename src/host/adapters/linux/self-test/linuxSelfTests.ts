import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { hostPaths } from '../../../../contract/hostPaths.ts';
import type { Hypervisor } from '../../../ports/hypervisor.ts';
import type { Runner } from '../../../ports/runner.ts';
import { type SelfTests, selfTestPrefix, type TestVm, testVmNamed } from '../../../ports/selfTests.ts';
import { isMissing, namesIn } from '../../../util/filesIfThere.ts';
import { libvirtPaths } from '../libvirt/paths.ts';
import { filesLeftBy } from '../libvirt/trial/mark.ts';
import { lacksKvm } from '../machine/kvm.ts';
import { CleanupProcess } from '../runner/cleanupProcess.ts';

const parent = dirname(libvirtPaths.state);
/** For its disks and its repository. Not among the admin's images, which may be on shared storage. */
export const folderOfTest = ({ name }: TestVm): string => join(parent, name);

/** The disk of a move has the same path on both hosts. */
export const movedDiskOfTest = (vm: TestVm): { target: string; path: string } => ({
  target: 'vda',
  path: join(folderOfTest(vm), 'moved.qcow2'),
});

/** Files rather than versions: a distribution's patch changes no version that libvirt reports. */
const watched = [
  hostPaths.manifest,
  hostPaths.hostConfig,
  hostPaths.program,
  ...['bin', 'sbin', 'libexec', 'local/bin', 'local/sbin'].flatMap((folder) =>
    ['libvirtd', 'virtqemud', 'qemu-system-x86_64', 'qemu-kvm', 'qemu-img'].map((name) =>
      join('/usr', folder, name),
    ),
  ),
];

const statIfThere = (path: string): Promise<Stats | undefined> =>
  stat(path).catch((error: unknown) => (isMissing(error) ? undefined : Promise.reject(error)));

export const linuxSelfTests = (runner: Runner, hypervisor: Hypervisor): SelfTests => ({
  isAutomatic: process.env.VMCL_SELF_TEST !== 'manual',
  fingerprint: async () => {
    const files = (await Promise.all(watched.map(statIfThere))).map((file) => [file?.size, file?.mtimeMs]);
    return createHash('sha256').update(JSON.stringify(files)).digest('hex').slice(0, 16);
  },
  run: async () => {
    const argv = [process.argv[1] ?? '', 'self-test'];
    await once(spawn(process.execPath, argv, { stdio: ['ignore', 'ignore', 'inherit'] }), 'exit');
  },
  abilities: async () => {
    const { machines, acceleration } = await hypervisor.facts();
    return { machines, hasKvm: acceleration && !(await lacksKvm(runner)) };
  },
  present: async () => {
    const found = new Map<string, TestVm & { since: number }>();
    for (const folder of [parent, libvirtPaths.definitions, libvirtPaths.running]) {
      for (const name of await namesIn(folder)) {
        const vm = testVmNamed(name);
        const file = vm && (await statIfThere(join(folder, name)));
        if (vm !== undefined && file !== undefined) found.set(vm.uuid, { ...vm, since: file.mtimeMs });
      }
    }
    return [...found.values()];
  },
  remove: async (vm) => {
    if ((await removalOf(vm).run()).code === 0) return;
    throw new MinimeError({
      kind: 'tool-failed',
      message: `The VM ${vm.name} of an earlier self-test cannot be removed.`,
      remedy: 'Check that libvirt answers: virsh list --all.',
    });
  },
});

/** Removes VM $1, and the files in the other arguments. libvirt may be restarting. What is left, the agent removes later. */
const script = `
cat >/dev/null
vm=$1
shift
virsh='timeout 30 virsh --connect qemu:///system'
left=1
for try in 1 2 3 4 5; do
  if all=$($virsh list --all --uuid); then
    case $all in *"$vm"*) ;; *) left=0; break ;; esac
  fi
  $virsh "destroy $vm; undefine $vm --managed-save --checkpoints-metadata" >/dev/null || sleep 1
done
# After a power cut, libvirt never deletes the folder of a VM that ran.
find ${libvirtPaths.state} -maxdepth 1 -name 'domain-*-${selfTestPrefix.name}*' ! -newer /run/minime/booted -exec rm -rf {} +
rm -rf -- "$@" && exit $left
`;

/** Runs when this program asks for it, or ends for any reason. */
export const removalOf = (vm: TestVm): CleanupProcess =>
  new CleanupProcess(script, [vm.uuid, folderOfTest(vm), ...filesLeftBy(vm)]);
