import { existsSync } from 'node:fs';
import { BlockList, createServer, isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import {
  attribute,
  type Changes,
  change,
  child,
  children,
  parseXml,
  withAttributes,
  without,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { fixedPorts, isOnEveryHost } from './hostThings.ts';

/** What a definition is adapted to. */
export interface ThisHost {
  name(): string;
  /** With the length of their prefix: "192.0.2.11/24". */
  addresses(): string[];
  isPortFree(address: string, port: number): Promise<boolean>;
  hasInterface(name: string): boolean;
}

export const thisHost: ThisHost = {
  name: hostname,
  addresses: () =>
    Object.values(networkInterfaces()).flatMap((card = []) => card.flatMap(({ cidr }) => cidr ?? [])),
  isPortFree: (host, port) =>
    new Promise((resolve) => {
      const server = createServer().on('error', () => resolve(false));
      server.listen({ host, port }, () => server.close(() => resolve(true)));
    }),
  hasInterface: (name) => /^[\w.-]+$/.test(name) && existsSync(`/sys/class/net/${name}`),
};

/**
 * Replaces what only fitted the VM's last host: the address on which its screen listens, a port that is taken, and the name of
 * a tap device that exists. Returns the same text if all fits.
 */
export async function adapt(xml: string, here: ThisHost = thisHost): Promise<string> {
  const domain = parseXml(xml, 'domain');
  const screens = new Map<XmlElement, XmlElement>();
  for (const one of children(child(domain, 'devices'), 'graphics'))
    screens.set(one, await adaptScreen(one, here));
  const changes: Changes = { graphics: (one) => screens.get(one), interface: (one) => adaptTap(one, here) };
  const adapted = writeXml(change(domain, { devices: (devices) => change(devices, changes) }));
  return adapted === writeXml(domain) ? xml : adapted;
}

async function adaptScreen(graphics: XmlElement, here: ThisHost): Promise<XmlElement> {
  const moved = (node: XmlElement, name: string): XmlElement =>
    attribute(node, name) === ''
      ? node
      : withAttributes(node, { [name]: ownAddress(attribute(node, name), here) });
  const screen = change(moved(graphics, 'listen'), {
    listen: (one) => (attribute(one, 'type') === 'address' ? moved(one, 'address') : one),
  });
  const address = attribute(child(screen, 'listen'), 'address') || attribute(screen, 'listen') || '127.0.0.1';
  const fixed = fixedPorts(graphics);
  const free = await Promise.all(
    fixed.map((name) => here.isPortFree(address, Number(attribute(graphics, name)))),
  );
  if (!free.includes(false)) return screen;
  return withAttributes(screen, {
    ...Object.fromEntries(fixed.map((name) => [name, '-1'])),
    autoport: 'yes',
  });
}

/** This host's address in the same network. Without one, the screen is opened to no other network. */
function ownAddress(address: string, here: ThisHost): string {
  const own = here.addresses().map((cidr) => cidr.split('/'));
  if (isOnEveryHost(address) || address === here.name() || own.some(([one]) => one === address))
    return address;
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
  const isBeside = ([one = '', prefix]: string[]): boolean => {
    if (isIP(one) !== isIP(address)) return false;
    const network = new BlockList();
    network.addSubnet(one, Number(prefix), family);
    return network.check(address, family);
  };
  return own.find(isBeside)?.[0] ?? '127.0.0.1';
}

/** libvirt then chooses the name. A device that it does not manage has to exist. */
function adaptTap(nic: XmlElement, here: ThisHost): XmlElement {
  const target = child(nic, 'target');
  const isCreated =
    ['bridge', 'network', 'direct'].includes(attribute(nic, 'type')) && attribute(target, 'managed') !== 'no';
  return isCreated && here.hasInterface(attribute(target, 'dev')) ? without(nic, 'target') : nic;
}
