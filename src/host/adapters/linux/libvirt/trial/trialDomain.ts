import { existsSync } from 'node:fs';
import {
  attribute,
  change,
  child,
  children,
  element,
  parseXml,
  withAttributes,
  withChildren,
  without,
  writeXml,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { onlyNumbersSlots } from '../../../../../vmware/cards.ts';
import { pageKibOf } from './judgeMemory.ts';
import { trialDevices } from './trialDevices.ts';

export interface TrialPlaces {
  uuid: string;
  name: string;
  /** Path of the empty disk that replaces disk number `index` of the VM. */
  disk: (index: number) => string;
  /** Path of the UEFI variables. */
  nvram: string;
  /** Virtual networks that give each VM a network card of its own. */
  ownCardNetworks: ReadonlySet<string>;
  /** Share of the CPU for the trial, see `cpuShares`. If absent, the trial gets what the VM would get. */
  shares?: number | undefined;
}

export interface TrialDomain {
  xml: string;
  /** Empty disks that the caller must create. */
  disks: string[];
  /**
   * True if it has UEFI variables. The caller can copy those of the VM to `TrialPlaces.nvram`, otherwise
   * libvirt creates them from the template.
   */
  hasNvram: boolean;
  /** Parts of the VM that the trial leaves out, in words. */
  leftOut: string[];
}

/** Specific to this VM, and irrelevant to whether a host could start it. libvirt fills in the last two itself. */
const dropped = ['title', 'description', 'metadata', 'genid', 'seclabel', 'resource', 'maxMemory'];

/**
 * Returns a domain with the same requirements as the VM that cannot touch the VM: it has another name and
 * uuid, empty disks, and network cards with their cables unplugged. Pure.
 */
export function trialDomain(xml: string, places: TrialPlaces): TrialDomain {
  const whole = parseXml(xml, 'domain');
  // QEMU options can refer to any files, sockets and devices.
  const ofQemu = children(whole).flatMap((one) =>
    one.tag.startsWith('qemu:') && !onlyNumbersSlots(one) ? one.tag : [],
  );
  const domain = withAttributes(without(whole, ...dropped, ...ofQemu), {
    id: undefined,
    'xmlns:qemu': children(whole).some(onlyNumbersSlots) ? whole.attributes['xmlns:qemu'] : undefined,
  });
  const { devices, disks, leftOut } = trialDevices(
    child(domain, 'devices'),
    places.disk,
    places.ownCardNetworks,
  );
  const changed = withChildren(
    change(withLittleMemory(domain), { sysinfo: trialSysinfo, os: (os) => trialOs(os, places.nvram) }),
    element('name', {}, places.name),
    element('uuid', {}, places.uuid),
    ...(places.shares === undefined ? [] : [tuningOf(domain, places.shares)]),
    devices,
  );
  return {
    xml: writeXml(changed),
    disks,
    hasNvram: child(domain, 'os', 'nvram') !== undefined,
    leftOut: [...leftOut, ...(ofQemu.length === 0 ? [] : ['options for QEMU itself'])],
  };
}

/**
 * Has none of the VM's files. libvirt gives them to QEMU's user for as long as a VM runs. On shared storage, that would
 * take them away from the VM itself.
 */
const trialOs = (os: XmlElement, nvramPath: string): XmlElement =>
  change(without(os, 'kernel', 'initrd', 'dtb', 'cmdline', 'acpi'), {
    nvram: ({ attributes: { template, templateFormat, format } }) =>
      element('nvram', { template, templateFormat, format }, nvramPath),
  });

/** libvirt refuses a uuid in here that differs from that of the domain. Other types pass files to the firmware. */
function trialSysinfo(sysinfo: XmlElement): XmlElement | undefined {
  if (attribute(sysinfo, 'type') !== 'smbios') return undefined;
  const entry = (one: XmlElement): XmlElement | undefined =>
    attribute(one, 'name') === 'uuid' ? undefined : one;
  return change(sysinfo, { system: (system) => change(system, { entry }) });
}

/**
 * Size of a trial. With huge pages, QEMU takes them from their pool at once. Of other memory it takes only what
 * the guest touches, but the kernel may refuse to promise more than there is.
 */
const [hugeKib, otherKib] = [64 * 1024, 256 * 1024];

/**
 * Removes the options that would allocate all memory at once, and makes the VM small. Whether the host has
 * enough memory is checked separately. A few huge pages are enough to show that the host has them.
 */
function withLittleMemory(domain: XmlElement): XmlElement {
  const huge = child(domain, 'memoryBacking', 'hugepages');
  const kib = huge === undefined ? otherKib : inPages(pageKibOf(huge));
  const total = String(kib * Math.max(1, children(child(domain, 'cpu', 'numa'), 'cell').length));
  const cell = (one: XmlElement): XmlElement => withAttributes(one, { memory: String(kib), unit: 'KiB' });
  const small = change(domain, {
    memoryBacking: (backing) => without(backing, 'locked', 'allocation'),
    cpu: (cpu) => change(cpu, { numa: (numa) => change(numa, { cell }) }),
  });
  return withChildren(
    small,
    ...['memory', 'currentMemory'].map((tag) => element(tag, { unit: 'KiB' }, total)),
  );
}

/**
 * While the VMs of this host need all of its CPUs, the trial gets a fifth of what each of them gets. Its disks are in
 * memory, so it reads and writes no other. It has no `memtune`: its memory is small already, and libvirt would also limit
 * what QEMU may lock, which some hosts do not permit.
 */
const tuningOf = (domain: XmlElement, shares: number): XmlElement =>
  withChildren(child(domain, 'cputune') ?? element('cputune'), element('shares', {}, String(shares)));

/** The scale depends on the version of cgroups: an ordinary VM has 100 in version 2, and 1024 in version 1. */
export const cpuShares = (isVersion2 = existsSync('/sys/fs/cgroup/cgroup.controllers')): number =>
  isVersion2 ? 20 : 205;

/** True if the host cannot limit VMs, so that this start shows nothing about the VM. */
export const isAboutLimits = (message: string): boolean =>
  /cgroup|CPU tuning is not available/i.test(message);

const inPages = (pageKib: number): number => Math.ceil(hugeKib / pageKib) * pageKib;
