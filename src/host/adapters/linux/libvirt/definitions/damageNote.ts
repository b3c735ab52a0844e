import { child, element, text, writeXml, type XmlElement } from '../../../../../util/xml.ts';
import type { Virsh } from '../virsh.ts';

/** libvirt keeps elements of other programs in the metadata of a VM, each below its own address and prefix. */
const address = 'urn:minime:vm';
const prefix = 'minime';
const tag = 'damage';
const longest = 500;

const elementOf = (name: string, damage: string, more: Record<string, string> = {}): string =>
  writeXml(element(name, more, damage.replace(/\p{Cc}+/gu, ' ').slice(0, longest)));

/** What is wrong with the data of a VM, according to its definition. */
export const damageOf = (domain: XmlElement): string | undefined =>
  text(child(domain, 'metadata', `${prefix}:${tag}`)) || undefined;

/**
 * Notes in the definition of a VM what is wrong with its data. So every host that gets the VM knows it, and a restore,
 * which replaces the definition, removes the note.
 */
export async function noteDamage(virsh: Virsh, uuid: string, damage: string): Promise<void> {
  const set = ['--key', prefix, '--set', elementOf(tag, damage)];
  await virsh.run(['metadata', uuid, address, '--config', ...set]);
}

/** The same in XML that libvirt does not keep. */
export function withDamage(xml: string, damage: string): string {
  const note = elementOf(`${prefix}:${tag}`, damage, { [`xmlns:${prefix}`]: address });
  const rest = xml.replace(new RegExp(`<${prefix}:${tag}\\b.*?</${prefix}:${tag}>`, 's'), '');
  return rest.includes('</metadata>')
    ? rest.replace('</metadata>', () => `${note}</metadata>`)
    : rest.replace(/<\/domain>\s*$/, () => `<metadata>${note}</metadata>\n</domain>`);
}
