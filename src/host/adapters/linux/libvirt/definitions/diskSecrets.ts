import { attribute, children, type XmlElement } from '../../../../../util/xml.ts';

/** libvirt finds a secret by its uuid, or else by its usage. The other one is empty. */
export interface DiskSecret {
  uuid: string;
  usage: string;
}

/** Secrets of libvirt that the disks among these devices need: for Ceph, iSCSI and encrypted images. */
export const secretsOfDisks = (devices: XmlElement | undefined): DiskSecret[] =>
  children(devices, 'disk')
    .flatMap(secretsIn)
    .map((secret) => ({ uuid: attribute(secret, 'uuid'), usage: attribute(secret, 'usage') }));

/** Their place in the XML depends on the version of libvirt. */
function secretsIn(node: XmlElement): XmlElement[] {
  const places = ['auth', 'encryption', 'source', 'backingStore', 'dataStore'].flatMap((name) =>
    children(node, name),
  );
  return [...children(node, 'secret'), ...places.flatMap(secretsIn)];
}
