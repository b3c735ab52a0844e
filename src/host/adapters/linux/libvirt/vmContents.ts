import { MinimeError } from '../../../../contract/errors.ts';
import type { PassedDevice } from '../../../../contract/vm/passedDevice.ts';
import { storageHangs, withTimeout } from '../../../../util/time.ts';
import { type Snapshot, unknownSpec, type VmContent, type VmRecord } from '../../../ports/hypervisor.ts';
import { hashContent, readContent, stampOf } from './definitions/content.ts';
import { type Definition, errorText, readDefinitions } from './definitions/definitions.ts';
import { keyOf } from './definitions/domainDevices.ts';
import type { KnownDefinitions } from './definitions/knownDefinitions.ts';
import { type DeviceSources, identifyDevices, linuxDevices } from './devices/passedDevices.ts';
import type { Snapshots } from './snapshots/snapshots.ts';
import type { NvramFiles } from './state-files/nvramFiles.ts';
import type { Virsh } from './virsh.ts';

/** State files are small. Storage that takes longer is dead, or we read it next time. */
const stateFilesMs = 2000;
const silent = 'the storage they lie on does not answer.';
/** Each hanging read occupies one of Node's threads for file access. */
const maximumHanging = 2;

export interface VmContentsOptions {
  virsh: Virsh;
  snapshots: Snapshots;
  nvram: NvramFiles;
  known: KnownDefinitions;
  devices?: DeviceSources;
}

/** The definitions of VMs, with everything that belongs to them. */
export class VmContents {
  readonly #options: VmContentsOptions;
  readonly #hashes = new Map<string, { xml: string; stamp: string; hash: string }>();
  readonly #identified = new Map<string, { xml: string; devices: PassedDevice[] }>();
  /** VMs with a hanging read of their state files. */
  readonly #hanging = new Set<string>();

  constructor(options: VmContentsOptions) {
    this.#options = options;
  }

  /** The definitions of these VMs, or why one cannot be read. VMs that no longer exist are left out. */
  async definitions(uuids: readonly string[]): Promise<Map<string, Definition | { unreadable: string }>> {
    const known = this.#options.known.present;
    const missing = uuids.filter((uuid) => !known.has(uuid));
    const found = await readDefinitions(this.#options.virsh, missing);
    // We do not remember failures, so that the next call tries again.
    for (const [uuid, definition] of found) if ('xml' in definition) known.set(uuid, definition);
    for (const uuid of uuids) {
      const definition = known.get(uuid);
      if (definition !== undefined) found.set(uuid, definition);
    }
    return found;
  }

  async content(uuid: string): Promise<VmContent> {
    const definition = (await this.definitions([uuid])).get(uuid);
    if (definition === undefined) {
      throw new MinimeError({ kind: 'not-found', message: `libvirt has no VM ${uuid}.` });
    }
    if ('unreadable' in definition)
      throw new MinimeError({ kind: 'tool-failed', message: definition.unreadable });
    const snapshots = await this.#options.snapshots.read({ uuid, name: definition.name });
    return await this.#read(uuid, definition, snapshots, await this.#identify(uuid, definition));
  }

  /** VMs that may have snapshots, by name or uuid. Undefined if that is not known. */
  async snapshotOwners(): Promise<ReadonlySet<string> | undefined> {
    if (this.#hanging.size > 0) return undefined;
    return await withTimeout(this.#options.snapshots.owners(), stateFilesMs, {
      message: silent,
      remedy: storageHangs,
    }).catch(() => undefined);
  }

  /**
   * What the list of VMs says about the content of one. `owners`: what `snapshotOwners` has just returned, which
   * saves to look for the snapshots of the others.
   */
  async summary(
    uuid: string,
    definition: Definition | { unreadable: string },
    owners?: ReadonlySet<string>,
  ): Promise<Pick<VmRecord, 'spec' | 'definitionHash' | 'unreadable'>> {
    if ('unreadable' in definition) return { spec: unknownSpec, definitionHash: '', ...definition };
    const { spec } = definition;
    try {
      return { spec, definitionHash: await this.#hashInTime(uuid, definition, owners) };
    } catch (error) {
      const what = 'Its UEFI variables, TPM state or snapshots';
      return { spec, definitionHash: '', unreadable: `${what}: ${errorText(error)}` };
    }
  }

  /** UEFI variables may be on dead storage, where a read never returns. */
  async #hashInTime(uuid: string, definition: Definition, owners?: ReadonlySet<string>): Promise<string> {
    const hanging = this.#hanging;
    if (hanging.has(uuid) || hanging.size >= maximumHanging) {
      throw new MinimeError({ kind: 'timeout', message: silent });
    }
    const hash = this.#hash(uuid, definition, owners);
    try {
      return await withTimeout(hash, stateFilesMs, { message: silent, remedy: storageHangs });
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'timeout') {
        hanging.add(uuid);
        void hash.catch(() => undefined).then(() => hanging.delete(uuid));
      }
      throw error;
    }
  }

  async #hash(uuid: string, definition: Definition, owners?: ReadonlySet<string>): Promise<string> {
    const { name, xml, spec } = definition;
    const hasNone = owners !== undefined && !owners.has(name) && !owners.has(uuid);
    const snapshots = hasNone ? [] : await this.#options.snapshots.read({ uuid, name });
    // After a boot, disks on the network can be identified only once the host has connected to them.
    const devices = await this.#identify(uuid, definition);
    const stamp = [
      spec.nvramPath === undefined && !xml.includes('<tpm')
        ? ''
        : await stampOf(uuid, spec.nvramPath, this.#options.nvram),
      JSON.stringify(devices),
      ...snapshots.map((each) => each.xml),
    ].join('\n');
    const known = this.#hashes.get(uuid);
    if (known !== undefined && known.xml === xml && known.stamp === stamp) return known.hash;
    const hash = hashContent(await this.#read(uuid, definition, snapshots, devices));
    this.#hashes.set(uuid, { xml, stamp, hash });
    return hash;
  }

  /**
   * What was identified once stays known while the definition names it. Its storage may be gone for a while, and
   * a failover needs the identity most of all then. The storage of a file is known even while it is dead.
   */
  async #identify(uuid: string, { xml, spec }: Definition): Promise<PassedDevice[]> {
    const found = await identifyDevices(xml, spec, this.#options.devices ?? linuxDevices);
    const before = this.#identified.get(uuid);
    const keys = new Set(found.map(keyOf));
    const isGone = (device: PassedDevice): boolean => device.kind !== 'file' && !keys.has(keyOf(device));
    const gone = before?.xml === xml ? before.devices.filter(isGone) : [];
    const devices = [...found, ...gone].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
    this.#identified.set(uuid, { xml, devices });
    return devices;
  }

  async #read(
    uuid: string,
    { xml, spec }: Definition,
    snapshots: Snapshot[],
    devices: PassedDevice[],
  ): Promise<VmContent> {
    const content = await readContent(uuid, xml, spec.nvramPath, this.#options.nvram);
    return {
      ...content,
      ...(snapshots.length === 0 ? {} : { snapshots }),
      ...(devices.length === 0 ? {} : { devices }),
    };
  }
}
