import { isDisk } from '../../../../../contract/vm/passedDevice.ts';
import { child, children, findAll, parseXml, text, writeXml } from '../../../../../util/xml.ts';
import { type VmContent } from '../../../../ports/hypervisor.ts';
import { Virsh } from '../virsh.ts';
import { withBasicHardware } from './basic.ts';
import { fitDevices, fitListening } from './devices.ts';
import { fitFirmware } from './firmware.ts';
import { fitMachine } from './machine.ts';
import { type Offer, type Say } from './offer.ts';
import { askMs, domainCapabilities, firmwaresFor, isForeign, lacksCpu, sizeOf } from './readOffer.ts';
import { fitCpu, fitHyperv, fitLabels, fitTuning } from './resources.ts';

export interface FitOptions {
  /** See `withBasicHardware`. */
  basicHardware?: boolean | undefined;
  /** True if this host has the VM. A hook may then reserve its huge pages at each start. */
  keepsTuning?: boolean | undefined;
  /** The definition that the VM has on this host now. */
  presentXml?: string | undefined;
}

export interface Fitted {
  content: VmContent;
  /** What was changed and why, in sentences. */
  notes: string[];
}

/** Changes what a definition names of the host that it was made on, and this one lacks. One that fits stays word for word. */
export async function fitToHost(
  { virsh, qemuDevices }: { virsh: Virsh; qemuDevices: Offer['devices'] },
  content: VmContent,
  options: FitOptions,
): Promise<Fitted> {
  const notes = new Set<string>();
  const say: Say = (note) => void notes.add(note);
  const capabilities = parseXml(await virsh.run(['capabilities'], askMs), 'capabilities');
  let domain = parseXml(content.xml, 'domain');
  // The capabilities describe only the usual QEMU, and a VM may have a build of its own.
  let offered = await domainCapabilities(virsh, domain);
  if (offered === undefined) {
    domain = fitMachine(domain, { capabilities, isThere: (path) => sizeOf(path) !== undefined }, say);
    offered = await domainCapabilities(virsh, domain);
  }
  const isUsual = findAll(capabilities, ({ tag }) => tag === 'emulator')
    .map(text)
    .includes(text(child(offered, 'path')));
  const offer: Offer = {
    host: child(capabilities, 'host'),
    domain: offered,
    devices: isUsual && text(child(offered, 'arch')) === 'x86_64' ? qemuDevices : undefined,
    firmwares: await firmwaresFor(offered),
    // libvirt compares more strictly when asked than at a start, and a cluster may rely on the model to migrate.
    lacksCpu: cpuOf(content.xml) !== cpuOf(options.presentXml) && (await lacksCpu(virsh, domain)),
    sizeOf,
  };
  const steps = [
    ...(options.basicHardware === true ? [withBasicHardware] : []),
    ...[fitCpu, fitHyperv, fitLabels, fitDevices],
    ...(options.keepsTuning === true ? [] : [fitTuning]),
  ];
  for (const step of steps) domain = step(domain, offer, say);
  if (options.keepsTuning !== true) domain = fitListening(domain, isForeign, say);
  const { domain: fitted, nvram } = fitFirmware({ domain, nvram: content.nvram }, offer, say);
  if (notes.size === 0) return { content, notes: [] };
  const devices = options.basicHardware === true ? content.devices?.filter(isDisk) : content.devices;
  return { content: { ...content, xml: writeXml(fitted), nvram, devices }, notes: [...notes] };
}

/** Without sockets and cores, which any host provides. */
const cpuOf = (xml = '<domain/>'): string =>
  children(child(parseXml(xml, 'domain'), 'cpu'))
    .flatMap((one) => (['topology', 'numa'].includes(one.tag) ? [] : writeXml(one)))
    .join('');
