import { posix } from 'node:path';
import { limits } from '../../../../contract/limits.ts';
import type { VmwareDisk, VmwareVm } from '../../../../contract/vmware/vmwareState.ts';
import type { Descriptor } from '../../../../vmware/descriptor.ts';
import { ddbUuid } from '../../../../vmware/diskIdentity.ts';
import { machineOf } from '../../../../vmware/machine.ts';
import { type ListedSnapshot, parseSnapshotList } from '../../../../vmware/snapshotList.ts';
import { wholeNumber } from '../../../../vmware/text.ts';
import { guestUuid } from '../../../../vmware/uuid.ts';
import { isOn, parseVmx, type Vmx } from '../../../../vmware/vmx.ts';
import { descriptorOf } from '../vmdk/openVmdk.ts';
import { remoteFile } from './disks.ts';
import { type Files, unless } from './files.ts';
import { hashOf } from './marks.ts';
import type { Remote } from './remote.ts';

/** These are about one file. Any other error is the host's, and must not make a VM that runs seem invalid. */
const ofOneFile = unless('not-found', 'not-permitted', 'invalid-input');

export const beside = (vmx: string, written: string): string => posix.resolve(posix.dirname(vmx), written);

export async function snapshotsOf({ readFile }: Files, vmx: string): Promise<ListedSnapshot[]> {
  const reading = readFile(vmx.replace(/vmx$/i, 'vmsd'), limits.vmxFile.value);
  return (await reading.then(parseSnapshotList).catch(ofOneFile)) ?? [];
}

/** More links than VMware allows: the chain is a loop. */
const mostLinks = 255;

/** Only the base of a chain has one. */
async function uuidOf(
  remote: Remote,
  file: string,
  link: Descriptor | undefined,
  depth = 0,
): Promise<string | undefined> {
  if (link?.parent === undefined || depth >= mostLinks) return ddbUuid(link?.ddb.get('uuid'));
  const parent = beside(file, link.parent.file);
  return await uuidOf(
    remote,
    parent,
    await remoteFile(remote, parent).then(descriptorOf).catch(ofOneFile),
    depth + 1,
  );
}

/** One that cannot be read has no size, and its backup says why. */
async function diskOf(
  remote: Remote,
  vmx: Vmx,
  key: number,
  slot: string,
  file: string,
): Promise<VmwareDisk> {
  const descriptor = await remoteFile(remote, file).then(descriptorOf).catch(ofOneFile);
  return {
    key,
    slot,
    file,
    size: descriptor?.size ?? 0,
    uuid: await uuidOf(remote, file, descriptor),
    kind: /device/i.test(descriptor?.createType ?? '') ? 'other' : 'file',
    independent: /^independent/i.test(vmx.get(`${slot}.mode`) ?? ''),
    shared: /multi-writer/i.test(vmx.get(`${slot}.sharing`) ?? ''),
  };
}

const invalid = (path: string, stamp: string): VmwareVm => ({
  id: path,
  vmx: path,
  name: posix.basename(path).slice(0, -4),
  uuid: '',
  valid: false,
  power: 'off',
  memory: 0,
  vcpus: 0,
  cpuMhz: 0,
  hardwareVersion: 0,
  changeVersion: stamp,
  hasTools: false,
  tracksChanges: false,
  encrypted: false,
  needsConsolidation: false,
  autostart: false,
  snapshots: [],
  disks: [],
  networks: [],
  passedDevices: [],
});

/** A VM as its files describe it, as if it did not run. `stamp`: changes with these files. */
export async function describe(remote: Remote, files: Files, path: string, stamp: string): Promise<VmwareVm> {
  const read = async (): Promise<VmwareVm> => {
    const vmx = parseVmx(await files.readFile(path, limits.vmxFile.value));
    const { name, uuid, memory, vcpus, disks, cards } = machineOf(vmx);
    const short = (text: string): string => text.slice(0, 1000);
    const [described, snapshots] = await Promise.all([
      Promise.all(
        disks.slice(0, 300).map(({ slot, file }, key) => diskOf(remote, vmx, key, slot, beside(path, file))),
      ),
      snapshotsOf(files, path),
    ]);
    return {
      ...invalid(path, stamp),
      valid: true,
      name: short(name),
      memory,
      vcpus,
      disks: described,
      // It gets its own at its first start.
      uuid: uuid ?? guestUuid(hashOf(path)) ?? '',
      power: vmx.get('checkpoint.vmState') ? 'suspended' : 'off',
      hardwareVersion: wholeNumber(vmx.get('virtualHW.version')) ?? 0,
      encrypted: vmx.get('encryption.keySafe') !== undefined,
      snapshots: snapshots.map(({ id, name: its }) => ({ id: short(id), name: short(its) })),
      networks: [...new Set(cards.map(({ network }) => short(network)))],
      passedDevices: vmx.keys.some((key) => /^sharedFolder\d+\.present$/i.test(key) && isOn(vmx, key))
        ? ['a shared folder']
        : [],
    };
  };
  return (await read().catch(ofOneFile)) ?? invalid(path, stamp);
}
