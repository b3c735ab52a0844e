import { dirname } from 'node:path/posix';
import { attribute, child, children, text, type XmlElement } from '../../../../../util/xml.ts';
import { onlyNumbersSlots } from '../../../../../vmware/cards.ts';
import type { HostThing } from '../../../../ports/hypervisor.ts';
import { paths, ports, type Row, selectors, table } from './table.ts';

/** Their text is the admin's own, or is checked with the disks. */
const notSearched = new Set([
  'title',
  'description',
  'metadata',
  'name',
  'cmdline',
  'backingStore',
  'mirror',
  'dataStore',
  'serial',
]);
/** libvirt creates its own folders for each VM. */
const ofLibvirt = /^\/(var\/lib|var\/log|var\/run|run)\/libvirt\//;

const elementsOf = (node: XmlElement | undefined): [string, XmlElement][] =>
  children(node).map((one) => [one.tag, one]);

const isPort = (name: string): boolean => (ports as readonly string[]).includes(name);

/** The rows of the table that a device falls under. */
function keysOf(name: string, device: XmlElement): string[] {
  if (isPort(name)) return [`port:${attribute(device, 'type') || 'pty'}`];
  const [place, otherwise] = selectors[name] ?? [];
  if (place === undefined) return [name];
  const [inner, selector] = place.includes('/') ? place.split('/') : [undefined, place];
  const kind =
    attribute(inner === undefined ? device : child(device, inner), selector?.slice(1) ?? '') || otherwise;
  const protocol =
    name === 'disk' && kind === 'network'
      ? [`protocol:${attribute(child(device, 'source'), 'protocol')}`]
      : [];
  return [`${name}:${kind}`, ...protocol];
}

const rowOf = (key: string): Row =>
  table.get(key) ?? { is: 'unknown', what: `<${key.replace(/^(domain|os)\//, '')}>` };

/**
 * What a VM needs of its host that neither a trial start nor the checks of disks and passed-through devices cover. Pure.
 */
export function hostThingsOf(domain: XmlElement): HostThing[] {
  const devices = elementsOf(child(domain, 'devices'));
  // QEMU's own elements have a prefix that the definition chooses. A trial has those that only number slots.
  const outer = elementsOf(domain)
    .filter(([, node]) => !onlyNumbersSlots(node))
    .map(([name, node]): [string, XmlElement] => [name.replace(/^.*:/, ''), node]);
  const keys = [
    ...outer.map(([name]) => `domain/${name}`),
    ...elementsOf(child(domain, 'os')).map(([name]) => `os/${name}`),
    ...devices.flatMap(([name, device]) => keysOf(name, device)),
  ];
  const isKnown = (key: string): boolean => rowOf(key).is !== 'unknown';
  const things = [
    ...keys
      .map(rowOf)
      .flatMap((row): HostThing[] => (row.is === 'unknown' ? [{ is: 'unknown', what: row.what }] : [])),
    ...outer
      .filter(([name]) => name !== 'devices' && !notSearched.has(name) && isKnown(`domain/${name}`))
      .flatMap(([name, node]) => pathsIn(name, node)),
    ...devices
      .filter(([name, device]) => keysOf(name, device).every(isKnown))
      .flatMap(([name, device]) => [
        ...pathsIn(isPort(name) ? 'port' : name, device),
        ...specialOf(name, device),
      ]),
    ...outer.flatMap(([name, node]) => (name === 'commandline' ? filesInOptions(node) : [])),
  ];
  return things.filter(
    (one, index) => index === things.findIndex((other) => JSON.stringify(other) === JSON.stringify(one)),
  );
}

function pathsIn(place: string, node: XmlElement): HostThing[] {
  const values = [
    [place, text(node)],
    ...Object.entries(node.attributes).map(([name, value]) => [`${place}@${name}`, value]),
  ];
  const own = values.flatMap(([at = '', path = '']): HostThing[] => {
    if (!path.startsWith('/')) return [];
    const rule = paths.get(at);
    if (rule === undefined) return [{ is: 'unknown', what: `the path ${path}` }];
    return rule.needs === 'elsewhere' ? [] : needed(rule.what, path, rule.needs);
  });
  const inner = elementsOf(node).filter(([name]) => !notSearched.has(name));
  return [...own, ...inner.flatMap(([name, one]) => pathsIn(`${place}/${name}`, one))];
}

function needed(what: string, path: string, needs: 'exists' | 'folder'): HostThing[] {
  if (!path.startsWith('/') || (needs === 'folder' && ofLibvirt.test(path))) return [];
  return needs === 'exists'
    ? [{ is: 'checked', what, path }]
    : [{ is: 'checked', what: `folder for its ${what}`, path: dirname(path) }];
}

/** What depends on more than the kind of the device. */
function specialOf(name: string, device: XmlElement): HostThing[] {
  const source = child(device, 'source');
  const type = attribute(device, 'type');
  if (isPort(name)) {
    const path = attribute(source, 'path');
    if (type === 'file') return needed('log file', path, 'folder');
    if (type === 'unix')
      return needed('socket', path, attribute(source, 'mode') === 'bind' ? 'folder' : 'exists');
    return type === 'dev' ? needed('device', path, 'exists') : [];
  }
  if (name === 'vsock' && attribute(child(device, 'cid'), 'auto') === 'no')
    return [{ is: 'unknown', what: 'a fixed vsock address' }];
  if (name === 'interface' && child(device, 'portForward') !== undefined)
    return [{ is: 'unknown', what: 'ports that the host forwards' }];
  if (name === 'disk' && children(source, 'host').some(isOwnHost))
    return [
      {
        is: 'unknown',
        what: `disk ${attribute(child(device, 'target'), 'dev')}, which a program on its host serves`,
      },
    ];
  return name === 'graphics' && isBound(device)
    ? [{ is: 'adapted', what: 'the address and port of its screen' }]
    : [];
}

const isOwnHost = (server: XmlElement): boolean =>
  attribute(server, 'socket') !== '' || /^(localhost|127\.[\d.]+|::1)$/.test(attribute(server, 'name'));

/** These work on every host. */
export const isOnEveryHost = (address: string): boolean =>
  /^(|localhost|127\.[\d.]+|::1?|0\.0\.0\.0)$/.test(address);

export const fixedPorts = (graphics: XmlElement): string[] =>
  ['port', 'tlsPort', 'websocket'].filter(
    (name) =>
      Number(attribute(graphics, name)) > 0 &&
      (name === 'websocket' || attribute(graphics, 'autoport') !== 'yes'),
  );

const isBound = (graphics: XmlElement): boolean =>
  fixedPorts(graphics).length > 0 ||
  ![
    attribute(graphics, 'listen'),
    ...children(graphics, 'listen').map((one) => attribute(one, 'address')),
  ].every(isOnEveryHost);

/** What looks like a file in options for QEMU. It may be one that QEMU creates, so nothing can be checked. */
const filesInOptions = (commandline: XmlElement): HostThing[] =>
  elementsOf(commandline)
    .flatMap(([, option]) => [...attribute(option, 'value').matchAll(/(?:^|[=:"])(\/[^/,"\s][^,"\s]*)/g)])
    .map(([, path]) => ({ is: 'unknown', what: `the file ${path} in those options` }));
