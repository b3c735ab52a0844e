import type { LeftOut } from '../../../../contract/backups/leftOut.ts';
import { attribute, child, children, parseXml, text, type XmlElement } from '../../../../util/xml.ts';
import { excludedDisk } from '../leftOut.ts';

type Reason = Omit<LeftOut, 'target'>;

/** The devices of libvirt's schema, other than disks, in which a guest can keep data. */
export const storageDevices: Readonly<Record<string, (device: XmlElement) => Reason | undefined>> = {
  filesystem(device) {
    const name = attribute(child(device, 'source'), 'dir') || attribute(child(device, 'target'), 'dir');
    const kind = child(device, 'readonly') === undefined ? 'unsupported' : 'device';
    return { kind, why: `it is a shared folder of the host (${name})` };
  },
  memory(device) {
    const path = text(child(device, 'source', 'path'));
    const model = attribute(device, 'model').replace('nvdimm', 'NVDIMM');
    return path === ''
      ? undefined
      : { kind: 'unsupported', why: `it is persistent memory (${model}, ${path})` };
  },
  hostdev(device) {
    const type = attribute(device, 'type');
    if (type === 'mdev' || type === 'net') return undefined;
    return ['scsi', 'scsi_host', 'storage'].includes(type)
      ? { kind: 'unsupported', why: 'it is storage of the host that is passed through' }
      : { kind: 'device', why: `it is a ${type.toUpperCase()} device of the host, with any data on it` };
  },
  pstore: () => ({ kind: 'device', why: "it holds only the crash logs of the guest's kernel" }),
};

/** The storage of a VM that is no disk, and so in no restore point. Pure. */
export function otherStorage(definition: string, excluded: readonly string[]): LeftOut[] {
  const devices = child(parseXml(definition, 'domain'), 'devices');
  return Object.entries(storageDevices).flatMap(([tag, reasonOf]) =>
    children(devices, tag).flatMap((device, index) => {
      const [target, reason] = [`${tag}${index}`, reasonOf(device)];
      if (reason === undefined) return [];
      return excluded.includes(target)
        ? excludedDisk(target)
        : { target, kind: reason.kind, why: reason.why.slice(0, 2000) };
    }),
  );
}
