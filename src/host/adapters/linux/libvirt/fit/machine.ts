import {
  attribute,
  change,
  child,
  children,
  element,
  findAll,
  text,
  withAttributes,
  withChildren,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { type Say } from './offer.ts';

/** `pc-0.15` and `rhel6.6.0` are from before there was a second chipset. */
function chipsetOf(machine: string): string {
  if (/q35/.test(machine)) return 'pc-q35';
  if (/^(pc|rhel\d|ubuntu)/.test(machine)) return 'pc-i440fx';
  return machine.replace(/-(rhel)?\d.*/, '');
}

/** Roughly the version of QEMU from which a distribution made its own machine type, as in `versionOf`. */
const origins: Readonly<Record<string, number>> = {
  ...{ rhel5: 10, rhel6: 12, rhel7: 212, rhel8: 402, rhel9: 702, rhel10: 901 },
  ...{ trusty: 200, xenial: 205, bionic: 211, focal: 402, jammy: 602, noble: 802 },
};

/** 702 for `pc-q35-7.2`. */
function versionOf(machine: string): number | undefined {
  const [, rhel = '', update] = /(rhel\d+)\.(\d+)/.exec(machine) ?? [];
  const [, major, minor] = /-(\d+)\.(\d+)/.exec(machine) ?? [];
  if (major !== undefined) return Number(major) * 100 + Number(minor);
  const origin = Object.entries(origins).find(([name]) => name === rhel || machine.includes(`-${name}`));
  return origin && origin[1] + Number(update ?? 0) / 100;
}

/**
 * The next newer type of the same chipset, since the guest then notices least; otherwise the newest. A deprecated one is the
 * last choice: the next QEMU may lack it too. `offered`: `<machine>` of `virsh capabilities`.
 */
export function nearestMachine(wanted: string, offered: readonly XmlElement[]): string {
  if (wanted === '' || offered.map(text).includes(wanted)) return wanted;
  const same = offered.flatMap((one) => {
    const [name, version] = [text(one), versionOf(text(one))];
    if (version === undefined || chipsetOf(name) !== chipsetOf(wanted)) return [];
    return { name, version, stays: attribute(one, 'deprecated') !== 'yes' };
  });
  const best = same.some(({ stays }) => stays) ? same.filter(({ stays }) => stays) : same;
  best.sort((one, other) => one.version - other.version);
  const least = versionOf(wanted) ?? Number.POSITIVE_INFINITY;
  return (best.find(({ version }) => version >= least) ?? best.at(-1))?.name ?? wanted;
}

/** With a CPU of this mode, and the same sockets, cores and NUMA nodes. */
export const withCpu = (domain: XmlElement, mode: string): XmlElement =>
  withChildren(
    without(domain, 'cpu'),
    element(
      'cpu',
      { mode },
      ['topology', 'numa'].map((tag) => child(domain, 'cpu', tag)),
    ),
  );

/** With the best CPU that QEMU emulates. */
export const withoutKvm = (domain: XmlElement): XmlElement =>
  change(withCpu(withAttributes(domain, { type: 'qemu' }), 'maximum'), {
    features: (features) => without(features, 'kvm', 'hyperv', 'pvspinlock', 'pmu'),
    clock: (clock) => without(clock, 'timer'),
  });

/** Fits emulator, machine type and acceleration, on which all else that a host offers depends. */
export function fitMachine(
  domain: XmlElement,
  { capabilities, isThere }: { capabilities: XmlElement; isThere: (path: string) => boolean },
  say: Say,
): XmlElement {
  const type = child(domain, 'os', 'type');
  const guests = children(capabilities, 'guest').map((guest) => child(guest, 'arch'));
  const arch = attribute(type, 'arch') || text(child(capabilities, 'host', 'cpu', 'arch'));
  const guest = guests.find((one) => attribute(one, 'name') === arch);
  if (guest === undefined) return domain;
  let fitted = domain;
  const [emulator, own] = [text(child(domain, 'devices', 'emulator')), text(child(guest, 'emulator'))];
  if (emulator !== '' && !isThere(emulator)) {
    say(`This host has no ${emulator}, so the VM uses ${own}.`);
    fitted = change(fitted, { devices: (all) => withChildren(all, element('emulator', {}, own)) });
  }
  const wanted = attribute(type, 'machine');
  const machine = nearestMachine(
    wanted,
    findAll(guest, ({ tag }) => tag === 'machine'),
  );
  if (machine !== wanted) {
    say(`This host's QEMU has no machine type ${wanted}, so the VM gets ${machine}, of the same chipset.`);
    fitted = change(fitted, { os: (os) => change(os, { type: (one) => withAttributes(one, { machine }) }) });
  }
  const hasKvm = children(guest, 'domain').some((one) => attribute(one, 'type') === 'kvm');
  if (attribute(domain, 'type') !== 'kvm' || hasKvm) return fitted;
  say(
    "This host has no KVM, so the VM is emulated, and many times slower. To avoid that, enable virtualisation in the host's firmware before you restore it.",
  );
  return withoutKvm(fitted);
}
