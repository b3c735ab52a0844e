import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, realpath } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { type LibvirtObject } from '../../../../../contract/backups/site.ts';
import { MinimeError, toErrorInfo } from '../../../../../contract/errors.ts';
import { driverOff } from '../../../../../provision/libvirtDaemons.ts';
import {
  attribute,
  change,
  child,
  children,
  element,
  findAll,
  parseXml,
  text,
  withAttributes,
  without,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { type Virsh } from '../virsh.ts';
import { withDocuments } from '../virshDocuments.ts';
import { folderOf, harmless, mustBeForData, type StoredObject } from './harmless.ts';

const commands = { network: 'net', filter: 'nwfilter', pool: 'pool' } as const;
const options = { network: '--network', filter: '--nwfilter', pool: '--pool' } as const;
const startMs = 60_000;

/** The filters that a domain or a filter names. */
export const filtersIn = (root: XmlElement): string[] =>
  findAll(root, ({ tag }) => tag === 'filterref').map((one) => attribute(one, 'filter'));

/** The virtual networks, network filters and storage pools of this host. */
export class LibvirtObjects {
  readonly #virsh: Virsh;

  constructor(virsh: Virsh) {
    this.#virsh = virsh;
  }

  /** Those that a VM names, or whose bridge or folder it uses. `withoutPools`: told why pools may be missing. */
  async usedBy(xml: string, withoutPools: (error: unknown) => void): Promise<StoredObject[]> {
    const devices = child(parseXml(xml, 'domain'), 'devices') ?? element('devices');
    const named = (tag: string, name: string): string[] =>
      children(devices, tag).flatMap((one) => attribute(child(one, 'source'), name) || []);
    const found: StoredObject[] = [];
    const bridges = named('interface', 'bridge');
    for (const name of bridges.length > 0
      ? await this.#names('network', '--all')
      : new Set(named('interface', 'network'))) {
      const root = await this.#read({ kind: 'network', name });
      if (
        root &&
        (named('interface', 'network').includes(name) ||
          bridges.includes(attribute(child(root, 'bridge'), 'name')))
      )
        found.push({ kind: 'network', name, xml: writeXml(without(root, 'metadata')) });
    }
    const folders = [...named('disk', 'file'), ...named('disk', 'dev')].map((path) => dirname(path));
    try {
      for (const name of await this.#names('pool', '--all')) {
        const root = await this.#read({ kind: 'pool', name });
        if (
          root &&
          (named('disk', 'pool').includes(name) || folders.includes(text(child(root, 'target', 'path'))))
        ) {
          // Options for mounts and for Ceph may have passwords. Their empty tags remain, so that a restore names them.
          const kept = children(root).map((one) => (one.tag.includes(':') ? element(one.tag) : one));
          found.push({ kind: 'pool', name, xml: writeXml({ ...root, children: kept }) });
        }
      }
    } catch (error) {
      // Any pool may hang with its file server. Restored disks need none, but the VM needs its networks.
      withoutPools(error);
    }
    const filters = new Set(filtersIn(devices));
    for (const name of filters) {
      const root = await this.#read({ kind: 'filter', name });
      if (root === undefined) continue;
      found.push({
        kind: 'filter',
        name,
        xml: writeXml(root),
        isIndirect: !filtersIn(devices).includes(name),
      });
      for (const other of filtersIn(root)) filters.add(other);
    }
    return found;
  }

  /** Undefined if this host has none of that name. */
  async find(object: LibvirtObject): Promise<{ xml: string; isActive: boolean } | undefined> {
    const root = await this.#read(object);
    const { kind, name } = object;
    return (
      root && { xml: writeXml(root), isActive: kind === 'filter' || (await this.#names(kind)).includes(name) }
    );
  }

  /** Defines and starts one that this host lacks. Formats nothing. If it does not start, it is removed again. */
  async create(stored: StoredObject): Promise<void> {
    const { root } = harmless(stored);
    const folder = folderOf(root);
    if (folder !== undefined) await makeFolder(folder, attribute(root, 'type') !== 'dir');
    const define = (one: XmlElement): Promise<void> =>
      withDocuments(this.#virsh, [`${commands[stored.kind]}-define`], [writeXml(one)]);
    await define(root).catch((error: unknown) => {
      // Each host numbers its virbr0, virbr1, … by itself.
      if (!/bridge name '.*' already in use/.test(toErrorInfo(error).details ?? '')) throw error;
      return define(change(root, { bridge: (one) => withAttributes(one, { name: undefined }) }));
    });
    if (stored.kind === 'filter') return;
    try {
      await this.activate(stored);
    } catch (error) {
      await this.#run('undefine', stored);
      throw error;
    }
  }

  /** Now, and with the host. */
  async activate(object: LibvirtObject): Promise<void> {
    // libvirt makes this folder only when it starts a dnsmasq, but also needs it for VMs on a network without one.
    if (object.kind === 'network') await mkdir('/var/lib/libvirt/dnsmasq', { recursive: true, mode: 0o755 });
    await this.#run('start', object, startMs);
    await this.#run('autostart', object);
  }

  #run(verb: string, { kind, name }: LibvirtObject, timeoutMs?: number): Promise<string> {
    return this.#virsh.run([`${commands[kind]}-${verb}`, `${options[kind]}=${name}`], timeoutMs);
  }

  async #read(object: LibvirtObject): Promise<XmlElement | undefined> {
    const xml = await this.#run('dumpxml', object).catch(ifAbsent);
    return xml === '' ? undefined : parseXml(xml, object.kind);
  }

  async #names(kind: 'network' | 'pool', ...filter: string[]): Promise<string[]> {
    const listed = await this.#virsh.run([`${commands[kind]}-list`, '--name', ...filter]).catch(ifAbsent);
    return listed.split('\n').flatMap((line) => line.trim() || []);
  }
}

/** A host may also lack libvirt's whole driver for a kind. */
function ifAbsent(error: unknown): string {
  const { details = '' } = toErrorInfo(error);
  if (/not found|not supported/.test(details) || driverOff.test(details)) return '';
  throw error;
}

async function makeFolder(folder: string, isMountPoint: boolean): Promise<void> {
  let above = folder;
  while (!existsSync(above)) above = dirname(above);
  mustBeForData(join(await realpath(above), relative(above, folder)));
  // QEMU's user must get through, whatever the umask.
  for (const part of relative(above, folder).split('/').filter(Boolean)) {
    above = join(above, part);
    await mkdir(above);
    await chmod(above, 0o711);
  }
  if (isMountPoint && (await readdir(folder)).length > 0)
    throw new MinimeError({ kind: 'conflict', message: `It would be mounted over the files in ${folder}.` });
}
