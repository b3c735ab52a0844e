import { MiB } from '../../../../../util/units.ts';
import {
  attribute,
  child,
  children,
  element,
  text,
  withAttributes,
  withChildren,
  without,
  type XmlElement,
} from '../../../../../util/xml.ts';
import { type Firmware, type Offer, type Say } from './offer.ts';
import { rawOfQcow2 } from './qcow2.ts';

interface WithVariables {
  domain: XmlElement;
  nvram: Buffer | undefined;
}

/** Each distribution has its own paths for firmware, and Debian 13 no longer has the builds of 2 MiB. */
export function fitFirmware(vm: WithVariables, offer: Offer, say: Say): WithVariables {
  const { domain, nvram } = vm;
  const os = child(domain, 'os');
  if (os === undefined || hasFirmware(os, nvram, offer)) return vm;
  const loader = child(os, 'loader');
  const lacking = `This host lacks the VM's firmware${text(loader) === '' ? '' : ` ${text(loader)}`}`;
  if (
    attribute(os, 'firmware') !== 'efi' &&
    attribute(loader, 'type') !== 'pflash' &&
    !/ovmf|efi|edk2/i.test(text(loader))
  ) {
    say(`${lacking}, so the VM gets QEMU's own BIOS.`);
    return { domain: withChildren(domain, without(os, 'loader')), nvram };
  }
  const { isSecure, hadKeys } = secureBootOf(os);
  const has = ({ features }: Firmware, feature: string): boolean => features.includes(feature);
  const likeness = (one: Firmware): number =>
    2 * Number(has(one, 'secure-boot') === isSecure) + Number(has(one, 'enrolled-keys') === hadKeys);
  const [best] = [...offer.firmwares].sort((one, other) => likeness(other) - likeness(one));
  if (best === undefined) {
    say(
      `${lacking}, and has no other UEFI firmware for it. Install the package ovmf or edk2-ovmf before you restore it.`,
    );
    return vm;
  }
  say(
    `${lacking}, so the VM gets ${best.code}. A guest that unlocks its disks by TPM asks for its recovery key.`,
  );
  if (isSecure && !has(best, 'secure-boot')) say('That firmware has no Secure Boot.');
  const moved = nvram && moveVariables(rawOfQcow2(nvram) ?? nvram, best.variables);
  if (nvram !== undefined && moved === undefined)
    say(
      "Its UEFI variables do not fit that firmware, and are reset. If the guest does not boot, choose its loader in the firmware's menu.",
    );
  const needsSmm = has(best, 'requires-smm');
  const features = child(domain, 'features') ?? element('features');
  const fitted = withChildren(
    domain,
    withChildren(
      withAttributes(without(os, 'firmware'), { firmware: undefined }),
      element('loader', { readonly: 'yes', secure: needsSmm ? 'yes' : undefined, type: 'pflash' }, best.code),
      element('nvram', { template: best.template }, text(child(os, 'nvram'))),
    ),
    needsSmm
      ? withChildren(features, element('smm', { state: 'on' }, children(child(features, 'smm'))))
      : features,
  );
  return { domain: fitted, nvram: moved };
}

/** Unless the definition says it, only the names of the files tell. SUSE names them after the owner of the keys. */
function secureBootOf(os: XmlElement): { isSecure: boolean; hadKeys: boolean } {
  const stated = (name: string): boolean | undefined => {
    const feature = children(child(os, 'firmware')).find((one) => attribute(one, 'name') === name);
    return feature && attribute(feature, 'enabled') === 'yes';
  };
  // Left to itself, libvirt takes the first firmware of the distribution, which usually has Secure Boot and keys.
  const suggestsIt = (path: string): boolean =>
    path === '' || /secboot|[.-](ms|(open)?suse|snakeoil)[.-]/.test(path);
  const loader = child(os, 'loader');
  const isSecure =
    stated('secure-boot') ?? (attribute(loader, 'secure') === 'yes' || suggestsIt(text(loader)));
  // A build called `secboot` is used both with keys and without.
  const variables = attribute(child(os, 'nvram'), 'template') || text(loader).replace('secboot', '');
  return { isSecure, hadKeys: stated('enrolled-keys') ?? (isSecure && suggestsIt(variables)) };
}

function hasFirmware(os: XmlElement, nvram: Buffer | undefined, { sizeOf, firmwares }: Offer): boolean {
  const code = text(child(os, 'loader'));
  const isRaw = attribute(child(os, 'nvram'), 'format') !== 'qcow2';
  // libvirt chooses it, without regard to the variables that the VM has.
  if (code === '')
    return (
      nvram === undefined ||
      !isRaw ||
      firmwares.length === 0 ||
      firmwares.some(({ variables }) => variables.length === nvram.length)
    );
  // QEMU looks for a bare name in its own folders.
  if (!code.startsWith('/')) return true;
  const size = sizeOf(code);
  if (size === undefined) return false;
  const template = attribute(child(os, 'nvram'), 'template');
  if (nvram === undefined) return template === '' || sizeOf(template) !== undefined;
  // One path may be a build of 2 MiB on one host, and of 4 MiB on another. Code and variables add up to that.
  return (
    !isRaw ||
    storeOf(nvram) === undefined ||
    sizeOf(template) === nvram.length ||
    (size + nvram.length) % MiB === 0
  );
}

/** A firmware volume begins with its header, then has that of the store: a GUID for the format, and the size. */
function storeOf(volume: Buffer): { format: Buffer; from: number; to: number } | undefined {
  if (volume.length < 50 || volume.toString('latin1', 40, 44) !== '_FVH') return undefined;
  const at = volume.readUInt16LE(48);
  const from = at + 28;
  if (from > volume.length) return undefined;
  const to = at + volume.readUInt32LE(at + 16);
  return to < from || to > volume.length ? undefined : { format: volume.subarray(at, at + 16), from, to };
}

/** The variables of `old`, with boot entries and keys, in the layout of `template`. Undefined if they do not fit. */
function moveVariables(old: Buffer, template: Buffer): Buffer | undefined {
  const [source, target] = [storeOf(old), storeOf(template)];
  if (source === undefined || target === undefined || !source.format.equals(target.format)) return undefined;
  if (old.length === template.length && source.to === target.to) return old;
  const [variables, room] = [old.subarray(source.from, source.to), target.to - target.from];
  // Unused flash reads as 0xff.
  if (variables.subarray(room).some((byte) => byte !== 0xff)) return undefined;
  const moved = Buffer.from(template).fill(0xff, target.from, target.to);
  variables.subarray(0, room).copy(moved, target.from);
  return moved;
}
