import { biosUuid, guestUuid } from '../uuid.ts';
import type { Part, Setting } from './part.ts';

/** By `BiosType`: i440FX, Q35, UEFI, Secure Boot. */
const firmwares = ['bios', 'bios', 'efi', 'efi'];

/** What only oVirt says about the whole VM, as a `.vmx` would have it. Undefined for an export of another program. */
export function oVirtSettings(system: Part, hardware: Part): Setting[] | undefined {
  if (!/^(?:ENGINE|RHEVM) /.test(hardware.one('System')?.field('VirtualSystemType') ?? '')) return undefined;
  const [id, type] = [system.get('id'), system.field('BiosType')];
  return Object.entries({
    'uuid.bios': guestUuid(id) === undefined ? '' : biosUuid(id),
    annotation: system.field('Description'),
    firmware: type && (firmwares[Number(type)] ?? type),
    'uefi.secureBoot.enabled': type === '3' ? 'true' : '',
  });
}
