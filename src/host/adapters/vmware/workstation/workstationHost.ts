import { join, posix } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import {
  ownPrefix,
  type VmwareAddress,
  workstationKeysFile,
} from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareHost, VmwareLogin } from '../../../ports/vmware.ts';
import { privateKeyOf, publicKeyOf } from '../ssh/credentials.ts';
import { Shell } from '../ssh/shell.ts';
import { failure } from '../wire/failures.ts';
import { diskFiles } from './diskFiles.ts';
import { createDisk, openDisk } from './disks.ts';
import { type Files, filesOf } from './files.ts';
import { Folders } from './folders.ts';
import { Inventory } from './inventory.ts';
import { type Channels, Remote } from './remote.ts';
import {
  type Context,
  mustBeFree,
  powerOff,
  removeSnapshot,
  shutdown,
  snapshot,
  start,
  takeOver,
  vmOf,
} from './vms.ts';

export type WorkstationHost = Required<
  Omit<VmwareHost, 'signsOfLife' | 'changeDisk' | 'diskStamp' | 'growDisk' | 'removeDisk'>
>;

async function removeKey({ readFile, writeFile }: Files, login: VmwareLogin): Promise<void> {
  const [, key = ''] = publicKeyOf(login).split(' ');
  const lines = (await readFile(workstationKeysFile, limits.vmwareOutput.value))
    .toString('latin1')
    .split('\n');
  await writeFile(
    workstationKeysFile,
    Buffer.from(lines.filter((line) => !line.includes(key)).join('\n'), 'latin1'),
  );
}

/** `folder`: in memory. */
export const shellOf = (address: VmwareAddress, login: VmwareLogin, folder: string): Shell =>
  new Shell({ address, privateKey: privateKeyOf(login), folder: join(folder, 'ssh'), timeoutMs: 0 });

/** Cannot be used after `close`. */
export function workstationHost(
  address: VmwareAddress,
  login: VmwareLogin,
  shell: Channels,
): WorkstationHost {
  const prefix = ownPrefix(login.clusterId);
  const remote = new Remote(shell);
  const files = filesOf(remote, prefix);
  const folders = new Folders(remote, files, address.workstation?.folders ?? [], prefix);
  const inventory = new Inventory(remote, files, folders);
  const context: Context = { remote, files, folders, inventory, removals: new Map() };
  const lacks = (what: string) => (): Promise<never> =>
    Promise.reject(
      new MinimeError({ kind: 'unsupported', message: `Workstation on ${address.name} has no ${what}.` }),
    );
  const { readFile, writeFile, list, makeFolder, renameFolder } = files;
  return {
    readFile,
    writeFile,
    list,
    makeFolder,
    renameFolder,
    setUp: async () => {
      await folders.setUp();
      await inventory.state();
      return {};
    },
    tearDown: async () => {
      await folders.tearDown();
      await removeKey(files, login);
    },
    state: () => inventory.state(),
    removeOwnFolder: async (path) => {
      const isInFolder = (await folders.all()).some((each) => each.path === posix.dirname(path));
      if (isInFolder && posix.basename(path).startsWith(prefix)) return await files.removeFolder(path);
      throw new MinimeError({
        kind: 'not-permitted',
        message: `${path} on ${address.name} is not a folder of this installation, so Minime does not remove it.`,
      });
    },
    register: async (vmx) => {
      await readFile(vmx, limits.vmxFile.value);
      await folders.register(vmx, true);
      return vmx;
    },
    unregister: async (id) => {
      const { name, power } = await vmOf(context, id);
      if (power === 'on')
        throw failure('conflict', `${name} runs on ${address.name}.`, 'Shut it down first.');
      await folders.register(id, false);
    },
    // Its files are read anew whenever they change.
    reload: async (id) => void (await vmOf(context, id)),
    start: (id) => start(context, id),
    takeOver: (vmx, fenced) => takeOver(context, vmx, fenced),
    shutdown: (id) => shutdown(context, id),
    powerOff: (id) => powerOff(context, id),
    snapshot: (id, name) => snapshot(context, id, name),
    removeSnapshot: (id, which) => removeSnapshot(context, id, which),
    openDisk: async (id, file) => {
      const vm = await vmOf(context, id);
      if (vm.power !== 'on')
        await mustBeFree(
          context,
          vm,
          vm.disks.map((disk) => disk.file),
        );
      return await openDisk(remote, file);
    },
    diskFiles: (file) => diskFiles(remote, file),
    openFlatDisk: (file) => openDisk(remote, file),
    createDisk: (file, size) => createDisk(remote, files, file, size),
    answer: lacks('questions that Minime can answer'),
    // Its registrations are files on a disk.
    saveSettings: () => Promise.resolve(),
    powerOffHost: lacks('power that Minime can switch off'),
    setAutostart: lacks('autostart that Minime can set'),
    enableTracking: lacks('changed block tracking'),
    changedAreas: lacks('changed block tracking'),
    cloneDisk: lacks('clones of disks'),
    close: async () => remote.close(),
  };
}
