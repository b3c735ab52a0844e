import { posix } from 'node:path';
import { limits } from '../../../../contract/limits.ts';
import type { VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import { settle } from '../../../../util/time.ts';
import { editVmx, parseVmx } from '../../../../vmware/vmx.ts';
import type { TakenSnapshot } from '../../../ports/vmware.ts';
import { failure, tooSlow } from '../wire/failures.ts';
import { until } from '../wire/until.ts';
import { beside, describe, snapshotsOf } from './describe.ts';
import type { Files } from './files.ts';
import { type Folders, folderOf, locksSchema } from './folders.ts';
import type { Inventory } from './inventory.ts';
import { isHeldBy } from './marks.ts';
import type { Remote } from './remote.ts';
import { hasFailed, refusal, vmrun } from './vmrun.ts';

export interface Context {
  remote: Remote;
  files: Files;
  folders: Folders;
  inventory: Inventory;
  /** By VM and snapshot: the removal that still runs, and why the one before it failed. */
  removals: Map<string, { running?: Promise<void> | undefined; error?: Error | undefined }>;
}

/** For the state to show what a `vmrun` has done. */
const showsMs = 20_000;
/** A `vmrun` may hang after it has done its work, so from then on only the state is asked. */
const waitS = 15;
const powerMs = 300_000;
/** It writes all the memory of the VM. */
const snapshotS = 1800;

export async function vmOf({ remote, inventory }: Context, id: string): Promise<VmwareVm> {
  const vm = (await inventory.state()).vms.find((each) => each.id === id);
  if (vm !== undefined) return vm;
  throw failure('not-found', `${remote.name} does not have the VM ${id}.`, 'Check which host has it.');
}

const locksIn = ({ remote }: Context, folders: readonly string[]) =>
  remote.value(locksSchema, 'locks', [folders], { what: 'read the locks of a VM' });

/** Rejects with `busy` if one of these files has a lock. */
export async function mustBeFree(
  context: Context,
  { name }: VmwareVm,
  files: readonly string[],
): Promise<void> {
  const [lock] = await locksIn(
    context,
    files.map((file) => `${file}.lck`),
  );
  if (lock === undefined) return;
  throw failure(
    'busy',
    `${name} is locked, although it does not run on ${context.remote.name} under the account that Minime uses.`,
    'If it runs nowhere, a crash has left the lock: start it once where it last ran, or remove that folder.',
    `There is ${posix.dirname(lock.path)}.`,
  );
}

async function switchPower(context: Context, vm: VmwareVm, wanted: 'on' | 'off'): Promise<void> {
  const { remote } = context;
  const isDone = async (): Promise<boolean> =>
    ((await vmOf(context, vm.id)).power === 'on') === (wanted === 'on');
  const ran = await (wanted === 'on'
    ? vmrun(remote, waitS, 'start', vm.vmx, 'nogui')
    : vmrun(remote, waitS, 'stop', vm.vmx, 'hard'));
  const ms = hasFailed(ran) ? 0 : ran.code === null ? powerMs : showsMs;
  if (await until(ms, isDone)) return;
  if (ran.code === null) throw tooSlow(`vmrun on ${remote.name}`, powerMs);
  // For a lock, vmrun says no more than for any other cause.
  if (wanted === 'on') await mustBeFree(context, vm, [vm.vmx, ...vm.disks.map(({ file }) => file)]);
  throw refusal(remote, `power ${vm.name} ${wanted}`, ran);
}

export async function start(context: Context, id: string): Promise<void> {
  const vm = await vmOf(context, id);
  if (vm.power !== 'on') await switchPower(context, vm, 'on');
}

export async function powerOff(context: Context, id: string): Promise<void> {
  const vm = await vmOf(context, id);
  if (vm.power === 'on') await switchPower(context, vm, 'off');
}

/** Tries it whatever `checkToolsState` says, which is only a hint. */
export async function shutdown(context: Context, id: string): Promise<void> {
  const { name, vmx, power } = await vmOf(context, id);
  if (power !== 'on') return;
  const ran = await vmrun(context.remote, waitS, 'stop', vmx, 'soft');
  if (!hasFailed(ran)) return;
  if (!/^Error: [^/]*VMware Tools/m.test(ran.said)) throw refusal(context.remote, `shut ${name} down`, ran);
  throw failure(
    'unsupported',
    `VMware Tools do not run in ${name}.`,
    'Install or start them, or shut it down from within.',
    ran.said,
  );
}

export async function takeOver(context: Context, vmx: string, fenced: readonly string[]): Promise<boolean> {
  const { remote, files, folders } = context;
  const { marks = [] } = folderOf(await folders.all(), vmx) ?? {};
  const own = [vmx, ...(await describe(remote, files, vmx, '')).disks.map(({ file }) => file)];
  // Also those of its snapshots, its memory and the extents of its disks.
  const places = [...new Set(own.map((file) => posix.dirname(file)))].map(async (folder) =>
    (await files.list(folder)).flatMap((name) => (name.endsWith('.lck') ? `${folder}/${name}` : [])),
  );
  for (const { path, machine } of await locksIn(context, (await Promise.all(places)).flat()))
    if (isHeldBy(marks, machine, fenced)) await files.remove(path);
  if (
    (
      await locksIn(
        context,
        own.map((file) => `${file}.lck`),
      )
    ).length > 0
  )
    return false;
  const bytes = await files.readFile(vmx, limits.vmxFile.value);
  // Without a window, nobody could answer the question. The default would change its UUID and its MAC addresses.
  if (parseVmx(bytes).get('uuid.action') !== 'keep')
    await files.writeFile(vmx, Buffer.from(editVmx(bytes, { 'uuid.action': 'keep' })));
  return true;
}

export async function snapshot(context: Context, id: string, name: string): Promise<TakenSnapshot> {
  const { remote, files } = context;
  const before = await vmOf(context, id);
  const ran = await vmrun(remote, snapshotS, 'snapshot', before.vmx, name);
  if (ran.code === null) throw tooSlow(`vmrun on ${remote.name}`, snapshotS * 1000);
  if (hasFailed(ran)) throw refusal(remote, `take a snapshot of ${before.name}`, ran);
  let taken: TakenSnapshot | undefined;
  const isListed = async (): Promise<boolean> => {
    const [{ disks }, all] = await Promise.all([vmOf(context, id), snapshotsOf(files, before.vmx)]);
    const found = all.find(
      (each) => each.name === name && !before.snapshots.some((old) => old.id === each.id),
    );
    // Only a link that the VM no longer writes is frozen.
    const frozen = disks.flatMap((disk) => {
      const file = beside(before.vmx, found?.files.get(disk.slot) || disk.file);
      return file === disk.file ? [] : { ...disk, file };
    });
    taken = found && { id: found.id, disks: frozen, quiesced: false };
    return (
      taken !== undefined &&
      frozen.length >= disks.filter((disk) => found?.files.has(disk.slot) && !disk.independent).length
    );
  };
  await until(showsMs, isListed);
  if (taken === undefined) throw refusal(remote, `find the new snapshot of ${before.name} in its .vmsd`, ran);
  return taken;
}

/** A removal that fails after this has returned is reported by the next call, which also tries it again. */
export async function removeSnapshot(context: Context, id: string, snapshotId: string): Promise<void> {
  const vm = await vmOf(context, id);
  const { name } = vm.snapshots.find((each) => each.id === snapshotId) ?? {};
  if (name === undefined) return;
  const { remote, removals } = context;
  const key = `${snapshotId} ${id}`;
  const removal = removals.get(key) ?? {};
  removals.set(key, removal);
  const remove = async (): Promise<void> => {
    const ran = await vmrun(remote, snapshotS, 'deleteSnapshot', vm.vmx, name);
    if (hasFailed(ran)) throw refusal(remote, `remove the snapshot ${name} of ${vm.name}`, ran);
    removal.error = undefined;
    removals.delete(key);
  };
  removal.running ??= remove().catch((error: Error) => {
    removal.error = error;
    removal.running = undefined;
  });
  await settle(removal.running, waitS * 1000);
  if (removal.error !== undefined) throw removal.error;
}
