import { posix } from 'node:path';
import { z } from 'zod';
import { libvirtObjectSchema, type OfferedObject } from '../../../../../contract/backups/site.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { count } from '../../../../../util/words.ts';
import {
  attribute,
  child,
  children,
  element,
  findAll,
  parseXml,
  text,
  type XmlElement,
} from '../../../../../util/xml.ts';

/** With libvirt's XML. `isIndirect`: only another filter names it. */
export const storedObjectSchema = libvirtObjectSchema.extend({
  xml: z.string().max(1_000_000),
  isIndirect: z.boolean().optional(),
});
export type StoredObject = z.infer<typeof storedObjectSchema>;

/**
 * What may come from a repository. libvirt acts on these definitions as root: options for dnsmasq can name a script, `<tftp>`
 * publishes any folder, `<auth>` sends a secret of this host away, and `<permissions>` gives a folder away.
 */
const allowed = {
  network:
    /^(name|title|description|bridge|mtu|mac|domain|forward|nat|address|port|interface|pf|driver|ip|dhcp|range|host|lease|bootp|route|dns|forwarder|txt|srv|hostname|bandwidth|inbound|outbound|vlan|tag|portgroup|virtualport|parameters)$/,
  filter:
    /^(filterref|parameter|rule|mac|vlan|stp|r?arp|ip|ipv6|icmp|icmpv6|igmp|(tcp|udp|udplite|sctp|esp|ah|all)(-ipv6)?)$/,
  pool: /^(name|source|host|dir|device|format|protocol|adapter|parentaddr|address|initiator|iqn|target|path)$/,
};
/** libvirt fills these in, so nobody misses them. */
const ofOneHost = ['uuid', 'metadata', 'capacity', 'allocation', 'available', 'permissions', 'freeExtent'];

const refused = (message: string): MinimeError => new MinimeError({ kind: 'invalid-input', message });

/** The definition without what could harm a host, and the tags left out. Throws `invalid-input` if it cannot be used. Pure. */
export function harmless({ kind, name, xml }: StoredObject): { root: XmlElement; leftOut: string[] } {
  const leftOut = new Set<string>();
  const clean = (node: XmlElement): XmlElement => {
    const attributes = Object.entries(node.attributes).filter(([key]) =>
      /^(?!xmlns|connections)[\w-]+$/.test(key),
    );
    // Values become lines in the configuration of dnsmasq.
    if (/\p{Cc}/u.test([...attributes.flat(), node.tag === 'description' ? '' : text(node)].join()))
      throw refused(`Its <${node.tag}> has a line break or another control character.`);
    const kept = children(node).filter(({ tag }) => {
      if (allowed[kind].test(tag)) return true;
      if (!ofOneHost.includes(tag)) leftOut.add(tag);
      return false;
    });
    return element(
      node.tag,
      Object.fromEntries(attributes),
      kept.length === 0 && text(node) !== '' ? text(node) : kept.map(clean),
    );
  };
  const root = clean(parseXml(xml, kind));
  const names = kind === 'filter' ? [attribute(root, 'name')] : children(root, 'name').map(text);
  if (names.length !== 1 || names[0] !== name) throw refused('Its definition has another name.');
  const folder = folderOf(root);
  if (folder !== undefined) mustBeForData(folder);
  return { root, leftOut: [...leftOut] };
}

/** The folder that a pool has its files in, or mounts them on. */
export const folderOf = (root: XmlElement): string | undefined =>
  root.tag === 'pool' && ['dir', 'fs', 'netfs', 'vstorage'].includes(attribute(root, 'type'))
    ? text(child(root, 'target', 'path'))
    : undefined;

const ofSystem =
  /^\/(etc|usr|s?bin|lib(x?32|64)?|boot|dev|proc|sys|run|root|tmp|var\/(run|spool|log|cache|tmp|lib\/(?!libvirt\/)[^/]+|lib\/libvirt\/(qemu|swtpm|dnsmasq)))\//;

export function mustBeForData(folder: string): void {
  const path = posix.join(folder, '/');
  if (
    !folder.startsWith('/') ||
    folder.includes('/.') ||
    ofSystem.test(path) ||
    '/var/lib/libvirt/'.startsWith(path)
  )
    throw refused(`Its folder "${folder}" is hidden, or belongs to the system.`);
}

/** Says what an object would do, so that the admin can decide. Pure. */
export function offered(stored: StoredObject): OfferedObject {
  const { kind, name } = stored;
  try {
    const { root, leftOut } = harmless(stored);
    const mode =
      child(root, 'forward') === undefined ? 'isolated' : attribute(child(root, 'forward'), 'mode') || 'nat';
    const type = {
      network: mode,
      pool: attribute(root, 'type'),
      filter: count(children(root).length, 'rule'),
    }[kind];
    const shown = [
      'bridge',
      'interface',
      'pf',
      'ip',
      'route',
      'forwarder',
      'bootp',
      'dir',
      'device',
      'path',
      ...(kind === 'pool' ? ['host'] : []),
    ];
    const details = findAll(root, ({ tag }) => kind !== 'filter' && shown.includes(tag)).map(inWords);
    const summary = [type, ...details, ...leftOut.map((tag) => `without its <${tag}>`)].join(', ');
    const isSimple = kind === 'pool' ? type === 'dir' : !['hostdev', 'passthrough'].includes(mode);
    return { kind, name, summary: summary.slice(0, 1000), isProposed: isSimple && summary.length <= 1000 };
  } catch (error) {
    return {
      kind,
      name,
      summary: `Minime does not create it. ${toErrorInfo(error).message}`.slice(0, 1000),
      isProposed: false,
    };
  }
}

/** Such as "ip 192.0.2.1/24". */
function inWords(one: XmlElement): string {
  const {
    name,
    dev,
    path,
    addr,
    address,
    netmask,
    prefix = netmask,
    gateway,
    server = gateway,
  } = one.attributes;
  const network = [address, prefix].filter(Boolean).join('/');
  return [one.tag, text(one), name, dev, path, addr, network, server && `via ${server}`]
    .filter(Boolean)
    .join(' ');
}
