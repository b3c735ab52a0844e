import { hashContent } from '../../host/adapters/linux/libvirt/definitions/content.ts';
import { parseDomain } from '../../host/adapters/linux/libvirt/definitions/domainXml.ts';
import { storedDomain } from '../../host/backup/restore/kvm/definition.ts';
import type { VmContent, VmSpec } from '../../host/ports/hypervisor.ts';
import { change, writeXml, type XmlElement } from '../../util/xml.ts';

/** A definition stored by the hypervisor of a host, even while the host is off. */
export interface Domain {
  uuid: string;
  name: string;
  spec: VmSpec;
  content: VmContent;
  hash: string;
  autostart: boolean;
}

/**
 * Cache: parsing XML is slow compared with everything else here, and the same few definitions are read
 * repeatedly.
 */
const known = new Map<string, ReturnType<typeof parseDomain>>();
const knownAtMost = 5_000;

/** Throws `invalid-input` if the XML is not a domain. */
export function domainOf(content: VmContent): Domain {
  let spec = known.get(content.xml);
  if (spec === undefined) {
    if (known.size >= knownAtMost) known.clear();
    spec = parseDomain(content.xml);
    known.set(content.xml, spec);
  }
  const { uuid, name } = spec;
  return { uuid, name, spec, content, hash: hashContent(content), autostart: false };
}

export interface VmDescription {
  uuid: string;
  name: string;
  /** In bytes. */
  memory: number;
  vcpus: number;
  disk: string;
}

/** The same on every embedded host, so that every VM can run on each. */
export const embeddedPlatform = { arch: 'x86_64', machine: 'pc-q35-7.2', bridge: 'vmbr0' };

const aliases = (): Record<string, string> => ({ q35: embeddedPlatform.machine, pc: 'pc-i440fx-7.2' });

export const machineTypes = (): string[] => Object.values(aliases());

/** libvirt stores the machine type that an alias stands for. */
export const withoutAlias = (xml: string): string =>
  xml.replace(/(?<=<type\b[^>]*\bmachine=['"])(q35|pc)(?=['"])/, (alias) => aliases()[alias] ?? alias);

/** Changes each `<disk>` of a definition. */
export const changeDisks = (xml: string, disk: (one: XmlElement) => XmlElement): string =>
  writeXml(change(storedDomain(xml), { devices: (devices) => change(devices, { disk }) }));

export function xmlOf({ uuid, name, memory, vcpus, disk }: VmDescription): string {
  const { arch, machine, bridge } = embeddedPlatform;
  return [
    `<domain type='kvm'>`,
    `<uuid>${uuid}</uuid><name>${name}</name>`,
    `<memory unit='b'>${memory}</memory><vcpu>${vcpus}</vcpu>`,
    `<os><type arch='${arch}' machine='${machine}'>hvm</type></os>`,
    `<devices>`,
    `<disk type='file' device='disk'><source file='${disk}'/><target dev='vda' bus='virtio'/></disk>`,
    `<interface type='bridge'><source bridge='${bridge}'/></interface>`,
    `</devices></domain>`,
  ].join('\n');
}
