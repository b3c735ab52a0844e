import { MinimeError } from '../../../../contract/errors.ts';
import { type PassedDevice, passedDeviceSchema } from '../../../../contract/vm/passedDevice.ts';
import { type Disk, disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { parseDomain } from '../../../adapters/linux/libvirt/definitions/domainXml.ts';
import type { VmContent } from '../../../ports/hypervisor.ts';
import { parseJson } from '../../../util/json.ts';
import { libvirtFiles } from '../../sources/libvirt/definition.ts';
import { mediaFolder } from '../../sources/libvirt/media/keptMedia.ts';
import { damaged, type Point, readPointFile } from '../../targets/repository/points/points.ts';
import { filesOfVm } from '../../targets/repository/points/siteFiles.ts';
import { isLost } from '../../targets/repository/trouble.ts';

/**
 * The VM of a point as libvirt needs it: definition, devices, NVRAM and TPM state. The one place where another kind of
 * definition would be converted. Throws `storage` unless the files are what was written.
 */
export async function contentOf(point: Point): Promise<VmContent> {
  const { kind = 'libvirt' } = point.manifest.definition ?? {};
  if (kind !== 'libvirt') {
    throw new MinimeError({
      kind: 'unsupported',
      message: `The restore point ${point.manifest.name} holds a VM of the kind "${kind}", which this Minime cannot create.`,
      remedy: 'Update the host program, or restore only its disks.',
    });
  }
  // Media are read only when they are needed, and their damage must not cost the VM.
  const others = point.manifest.files.filter(({ path }) => !path.startsWith(mediaFolder));
  const files = await filesOfVm({ ...point, manifest: { ...point.manifest, files: others } });
  const [xml, nvram, devices] = [libvirtFiles.xml, libvirtFiles.nvram, libvirtFiles.devices].map(
    (name) => files.find(({ path }) => path === name)?.bytes,
  );
  const tpmFolder = `${libvirtFiles.tpm}/`;
  const tpm = files.flatMap(({ path, bytes }) =>
    path.startsWith(tpmFolder) ? { path: path.slice(tpmFolder.length), bytes } : [],
  );
  return {
    xml: xml?.toString() ?? '',
    tpm,
    ...(nvram && { nvram }),
    ...(devices && { devices: readDevices(point, devices) }),
  };
}

/** The disks as the running VM had them. Empty if it was off, and in points of 0.2.0 and before. */
export async function attachedOf(point: Point): Promise<Disk[]> {
  const file = point.manifest.files.find(({ path }) => path === libvirtFiles.attached);
  return file === undefined ? [] : disksIn((await readPointFile(point, file.path, file.sha256)).toString());
}

function readDevices(point: Point, bytes: Buffer): PassedDevice[] {
  const devices = passedDeviceSchema.array().safeParse(parseJson(bytes.toString()));
  if (devices.success) return devices.data;
  throw damaged(point.manifest.name, libvirtFiles.devices, 'it is no list of devices');
}

/** What the VM takes of a host. Undefined if the definition cannot be read: a restore reports why. */
export async function needsOf(point: Point): Promise<{ memory: number; vcpus: number } | undefined> {
  try {
    const { memory, vcpus } = point.manifest.definition ?? parseDomain((await contentOf(point)).xml);
    return { memory, vcpus };
  } catch (error) {
    if (isLost(error)) throw error;
    return undefined;
  }
}
