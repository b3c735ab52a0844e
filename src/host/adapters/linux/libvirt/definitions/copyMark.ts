import {
  child,
  children,
  element,
  parseXml,
  text,
  withChildren,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import type { Virsh } from '../virsh.ts';

/** libvirt keeps one element for each address in the metadata of a VM, so this is not that of the damage note. */
const address = 'urn:minime:copy';
const prefix = 'minime-copy';

/** Tools that rewrite the XML may choose another prefix. */
const isMark = ({ tag, attributes }: XmlElement): boolean =>
  tag === `${prefix}:mark` || Object.values(attributes).includes(address);

export const copyMarkOf = (domain: XmlElement): string | undefined =>
  text(children(child(domain, 'metadata')).find(isMark)).slice(0, 64) || undefined;

/** Most definitions have none, and a failover does not wait until they are parsed. */
export const copyMarkIn = (xml: string): string | undefined =>
  xml.includes(address) ? copyMarkOf(parseXml(xml, 'domain')) : undefined;

/** The mark is part of the definition, so it follows the copy through failovers, migrations and snapshots. */
export function withCopyMark(xml: string, mark: string): string {
  const domain = parseXml(xml, 'domain');
  const metadata = child(domain, 'metadata') ?? element('metadata');
  const own = element(`${prefix}:mark`, { [`xmlns:${prefix}`]: address }, mark);
  const others = metadata.children.filter((one) => !isMark(one));
  return writeXml(withChildren(domain, { ...metadata, children: [...others, own] }));
}

/** A running VM gets it too, since its snapshots are made from that description. */
export async function setCopyMark(virsh: Virsh, uuid: string, mark: string): Promise<void> {
  const live = (await virsh.list([])).has(uuid) ? ['--live'] : [];
  await virsh.run([
    'metadata',
    uuid,
    address,
    '--config',
    ...live,
    '--key',
    prefix,
    '--set',
    writeXml(element('mark', {}, mark)),
  ]);
}
