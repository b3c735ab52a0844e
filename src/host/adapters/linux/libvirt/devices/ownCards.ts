import { readFile, readlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { TrialDevice } from '../../../../../contract/vm/trial.ts';
import { attribute, child, children, parseXml, type XmlElement } from '../../../../../util/xml.ts';
import { pciAddress, takesInterface } from '../definitions/domainDevices.ts';
import { libvirtPaths } from '../paths.ts';
import type { Virsh } from '../virsh.ts';
import type { HostDevice } from './hostDevices.ts';
import { hasAddress } from './hostUse.ts';
import { namesIn } from './sysfs.ts';

/** Network cards that a VM has for itself, without being a passed-through device in its definition. */
export interface OwnCards {
  /** Virtual networks that give each VM a card of its own, such as a virtual function (SR-IOV). */
  networks: ReadonlySet<string>;
  /** Those of `networks` that are not active here. */
  inactive: string[];
  devices: TrialDevice[];
}

/** With these modes, a VM gets a whole network card of the host. */
const ownCardModes = ['hostdev', 'passthrough'];

export interface CardSources {
  virsh: Pick<Virsh, 'run'>;
  devices: () => Promise<HostDevice[]>;
  /** Folder with the definitions of virtual networks. */
  definitions?: string;
  sys?: string;
  proc?: string;
}

/** Finds such cards in a definition, and how many of them are free here. */
export async function ownCardsOf(xml: string, sources: CardSources): Promise<OwnCards> {
  const nics = children(child(parseXml(xml, 'domain'), 'devices'), 'interface');
  const found = { networks: new Set<string>(), inactive: [] as string[], devices: [] as TrialDevice[] };
  const count = (type: string, free: number): void => {
    const known = found.devices.find((device) => device.type === type);
    if (known === undefined) found.devices.push({ type, needed: 1, free });
    else known.needed += 1;
  };
  const free = new Map<string, number>();
  for (const nic of nics) {
    const source = child(nic, 'source');
    const [name, card] = [attribute(source, 'network'), attribute(source, 'dev')];
    if (takesInterface(nic)) {
      count(`network interface ${card}`, (await isFreeInterface(card, sources)) ? 1 : 0);
    } else if (attribute(nic, 'type') === 'network' && (await givesOwnCards(name, sources))) {
      if (!found.networks.has(name)) {
        found.networks.add(name);
        if (!(await isActive(name, sources))) found.inactive.push(name);
        else free.set(name, await freeCardsIn(name, sources));
      }
      const left = free.get(name);
      if (left !== undefined) count(`network card of the virtual network ${name}`, left);
    }
  }
  return found;
}

/** Nearly all networks have a definition file, which saves a call of virsh. */
async function givesOwnCards(
  network: string,
  { virsh, definitions = libvirtPaths.networks }: CardSources,
): Promise<boolean> {
  const file = await readFile(join(definitions, `${basename(network)}.xml`), 'utf8').catch(() => undefined);
  const xml = file ?? (await dumped(network, virsh));
  return xml !== undefined && ownCardModes.includes(attribute(forwardOf(xml), 'mode'));
}

const forwardOf = (xml: string): XmlElement | undefined => child(parseXml(xml, 'network'), 'forward');

/** Undefined if libvirt has no such network: the start of the VM then says so. */
async function dumped(network: string, virsh: CardSources['virsh']): Promise<string | undefined> {
  try {
    return await virsh.run(['net-dumpxml', '--network', network]);
  } catch (error) {
    if (error instanceof MinimeError && error.kind === 'tool-failed') return undefined;
    throw error;
  }
}

const isActive = async (network: string, { virsh }: CardSources): Promise<boolean> =>
  (await virsh.run(['net-list', '--name'])).split('\n').some((line) => line.trim() === network);

async function freeCardsIn(network: string, sources: CardSources): Promise<number> {
  const forward = forwardOf((await dumped(network, sources.virsh)) ?? '<network/>');
  const interfaces = children(forward, 'interface').map((each) => attribute(each, 'dev'));
  if (attribute(forward, 'mode') === 'passthrough')
    return (await Promise.all(interfaces.map((card) => isFreeInterface(card, sources)))).filter(Boolean)
      .length;
  const functions = await Promise.all(
    children(forward, 'pf').map((each) => virtualFunctions(attribute(each, 'dev'), sources)),
  );
  const listed = children(forward, 'address').map(pciAddress);
  const cards = new Set([...functions.flat(), ...listed]);
  return (await sources.devices()).filter(({ kind, at, isFree }) => kind === 'pci' && isFree && cards.has(at))
    .length;
}

/** The virtual functions that a network card offers, as PCI addresses. */
async function virtualFunctions(card: string, { sys = '/sys' }: CardSources): Promise<string[]> {
  const folder = join(sys, 'class/net', basename(card), 'device');
  const names = (await namesIn(folder)).filter((name) => name.startsWith('virtfn'));
  return await Promise.all(names.map(async (name) => basename(await readlink(join(folder, name)))));
}

/** An interface is taken if this host uses it, or if something is stacked on it, such as another VM's connection. */
async function isFreeInterface(card: string, { sys = '/sys', proc }: CardSources): Promise<boolean> {
  const names = await namesIn(join(sys, 'class/net', basename(card)));
  if (names.length === 0 || names.some((name) => name === 'master' || name.startsWith('upper_')))
    return false;
  return !hasAddress(card, proc);
}
