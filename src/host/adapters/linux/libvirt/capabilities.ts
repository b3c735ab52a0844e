import { createHash } from 'node:crypto';
import { attribute, child, children, parseXml, text } from '../../../../util/xml.ts';
import type { HypervisorFacts } from '../../../ports/hypervisorFacts.ts';
import { parseCpuinfo } from './processor.ts';

/** What `virsh capabilities` and /proc/cpuinfo report about this host's own architecture. */
export function parseCapabilities(xml: string, cpuinfo = ''): Omit<HypervisorFacts, 'networks'> {
  const capabilities = parseXml(xml, 'capabilities');
  const cpu = child(child(capabilities, 'host'), 'cpu');
  const arch = text(child(cpu, 'arch'));
  const cpuModel = text(child(cpu, 'model'));
  const features = children(cpu, 'feature').map((feature) => attribute(feature, 'name'));
  const byLibvirt = createHash('sha256')
    .update([cpuModel, ...features.sort()].join(' '))
    .digest('hex');
  const processor = parseCpuinfo(cpuinfo);
  const guests = children(capabilities, 'guest')
    .map((guest) => child(guest, 'arch'))
    .filter((guest) => attribute(guest, 'name') === arch);
  const machines = guests.flatMap((guest) => [
    ...children(guest, 'machine'),
    ...children(guest, 'domain').flatMap((domain) => children(domain, 'machine')),
  ]);
  return {
    arch,
    ...(cpuModel === '' ? {} : { cpuModel }),
    processor: processor && { ...processor, byLibvirt: byLibvirt.slice(0, 16) },
    acceleration: guests.some((guest) =>
      children(guest, 'domain').some((domain) => attribute(domain, 'type') === 'kvm'),
    ),
    // Definitions hold canonical names: libvirt replaces an alias ("q35") when a VM is defined.
    machines: [
      ...new Set(machines.map((machine) => attribute(machine, 'canonical') || text(machine))),
    ].sort(),
  };
}
