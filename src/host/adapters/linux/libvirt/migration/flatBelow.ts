import {
  attribute,
  change,
  child,
  children,
  element,
  parseXml,
  withChildren,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';

/**
 * The definition with one plain file below the overlay of each of these disks. That is what a replica is, whether the old host has
 * a volume of a pool, a symbolic link or a chain of images. Pure.
 */
export function withFlatBelow(xml: string, below: readonly { path: string; overlay: string }[]): string {
  const disk = (one: XmlElement): XmlElement => {
    const file = below.find(({ overlay }) => overlay === attribute(child(one, 'source'), 'file'))?.path;
    // The stored definition may name another disk for the next start, which has no overlay.
    if (file === undefined) return one;
    return withChildren(
      one,
      element('backingStore', { type: 'file' }, [
        element('format', { type: 'qcow2' }, children(child(one, 'backingStore', 'format'))),
        element('source', { file }, children(child(one, 'backingStore', 'source'), 'seclabel')),
        element('backingStore'),
      ]),
    );
  };
  return writeXml(change(parseXml(xml, 'domain'), { devices: (devices) => change(devices, { disk }) }));
}
