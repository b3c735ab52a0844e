import type { Finding } from '../contract/finding.ts';
import { attribute, children, element, findAll, type XmlElement } from '../util/xml.ts';
import { bootOf, bootsFromIde } from './drives.ts';
import type { Card, Machine } from './machine.ts';

/** By port group: what takes its place on a KVM host. */
export type Networks = Readonly<Record<string, { kind: 'bridge' | 'network'; name: string }>>;

/**
 * Linux reads the number of a slot from its PCIe port only if ACPI does not manage that port. libvirt has no setting for
 * this, nor for the number. These arguments name nothing outside the VM.
 */
const slotArguments = ['-global', 'ICH9-LPC.acpi-pci-hotplug-with-bridge-support=off'];

/** The number in `ens192`. From bit 10 on, VMware's number counts the functions of a bridge: 1184 is `ens161`. */
const nameNumber = ({ pciSlot = 0 }: Card): number | undefined =>
  pciSlot > 0 && pciSlot < 2 ** 13 ? (pciSlot % 1024) + Math.floor(pciSlot / 1024) : undefined;

const models = new Map([
  ...['vmxnet3', 'e1000', 'e1000e', 'rtl8139', 'virtio'].map((model) => [model, model] as const),
  // The old vmxnet begins as this card too.
  ...['vlance', 'vmxnet'].map((model) => [model, 'pcnet'] as const),
]);

const aliasOf = ({ slot }: Card): string => `ua-slot-of-${slot}`;

const numbered = (card: Card): XmlElement =>
  element('qemu:device', { alias: aliasOf(card) }, [
    element('qemu:frontend', {}, [
      element('qemu:property', { name: 'slot', type: 'unsigned', value: String(nameNumber(card)) }),
    ]),
  ]);

/** True for a child of a domain that is one of the two with which cards keep their names, and holds nothing else. */
export function onlyNumbersSlots(node: XmlElement): boolean {
  if (node.tag === 'qemu:commandline') {
    const given = children(node).map((one) => (one.tag === 'qemu:arg' ? attribute(one, 'value') : ''));
    return given.length === slotArguments.length && given.every((value, at) => value === slotArguments[at]);
  }
  const properties = findAll(node, ({ tag }) => tag === 'qemu:property');
  return (
    node.tag === 'qemu:override' &&
    properties.length > 0 &&
    properties.every((one) => attribute(one, 'name') === 'slot' && attribute(one, 'type') === 'unsigned')
  );
}

/** The network cards. `ofQemu`: children of the domain, with which the cards keep their names in the guest. */
export function cardsOf(
  machine: Machine,
  { networks, has }: { networks: Networks; has: (device: string) => boolean },
): { devices: XmlElement[]; ofQemu: XmlElement[]; findings: Finding[] } {
  const { name, cards } = machine;
  const named = cards.filter((card) => nameNumber(card) !== undefined);
  const onPorts = bootsFromIde(machine) ? [] : named;
  const findings: Finding[] = [];
  const warn = (finding: Omit<Finding, 'severity'>): void =>
    void findings.push({ ...finding, severity: 'warning', subject: name });

  const cardOf = (card: Card): XmlElement => {
    const { slot, mac } = card;
    const to = Object.hasOwn(networks, card.network) ? networks[card.network] : undefined;
    const same = models.get(card.model);
    const device = same === 'virtio' ? 'virtio-net-pci' : same;
    const model = device !== undefined && has(device) ? same : has('e1000e') ? 'e1000e' : 'e1000';
    if (to === undefined)
      warn({
        id: 'vmware-card-unconnected',
        title: `The network card ${slot} of ${name} is not connected.`,
        cause: `No bridge or network is chosen for "${card.network}".`,
        remedy: 'Choose one for it, or connect the card in libvirt afterwards.',
      });
    if (model !== same)
      warn({
        id: 'vmware-card-replaced',
        title: `On KVM, the network card ${slot} of ${name} is an ${model}.`,
        cause: `QEMU on this host has no ${card.model}.`,
        remedy: 'Check the network settings of the guest.',
      });
    const port = onPorts.indexOf(card) + 1;
    // QEMU's own network needs nothing of the host, and carries nothing while the link is down.
    return element('interface', { type: to?.kind ?? 'user' }, [
      mac === undefined ? undefined : element('mac', { address: mac }),
      to && element('source', { [to.kind]: to.name }),
      element('model', { type: model }),
      bootOf(machine, slot),
      to === undefined || !card.isConnected ? element('link', { state: 'down' }) : undefined,
      port === 0
        ? undefined
        : element('address', { type: 'pci', domain: '0', bus: String(port), slot: '0', function: '0' }),
    ]);
  };
  const ports = onPorts.map((card, index) =>
    element('controller', { type: 'pci', index: String(index + 1), model: 'pcie-root-port' }, [
      element('alias', { name: aliasOf(card) }),
    ]),
  );
  const devices = [...ports, ...cards.map(cardOf)];
  if (onPorts.length < named.length && !machine.isWindows)
    warn({
      id: 'vmware-card-renamed',
      title: `On KVM, ${name} may have other names for ${named.map((card) => `ens${nameNumber(card)}`).join(', ')}.`,
      cause: 'It boots from IDE, and the chipset with IDE has no such slots.',
      remedy: 'Make the network settings of the guest go by the MAC address.',
    });
  const commandLine = slotArguments.map((value) => element('qemu:arg', { value }));
  const ofQemu = [
    element('qemu:commandline', {}, commandLine),
    element('qemu:override', {}, onPorts.map(numbered)),
  ];
  return { devices, ofQemu: onPorts.length === 0 ? [] : ofQemu, findings };
}
