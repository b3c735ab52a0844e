import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { BlockList, isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { toErrorInfo } from '../../../../../contract/errors.ts';
import { attribute, child, parseXml, text, writeXml, type XmlElement } from '../../../../../util/xml.ts';
import { namesIn } from '../../../../util/filesIfThere.ts';
import { parseJson } from '../../../../util/json.ts';
import { type Virsh } from '../virsh.ts';
import { withDocuments } from '../virshDocuments.ts';
import { type Firmware } from './offer.ts';

export const askMs = 30_000;

export function sizeOf(path: string): number | undefined {
  try {
    return statSync(path).size;
  } catch {
    return undefined;
  }
}

/** True for an IP address at which this host cannot listen. */
export function isForeign(address: string): boolean {
  if (isIP(address) === 0) return false;
  const familyOf = (one: string): 'ipv4' | 'ipv6' => (isIP(one) === 4 ? 'ipv4' : 'ipv6');
  const own = new BlockList();
  own.addSubnet('127.0.0.0', 8);
  const ofCards = Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address));
  for (const one of ['0.0.0.0', '::', ...ofCards]) own.addAddress(one, familyOf(one));
  return !own.check(address, familyOf(address));
}

/** Undefined if this host lacks the emulator, machine type or acceleration of the domain. */
export async function domainCapabilities(virsh: Virsh, domain: XmlElement): Promise<XmlElement | undefined> {
  try {
    return parseXml(
      await virsh.run(['domcapabilities', ...platformOf(domain, 'emulatorbin')], askMs),
      'domainCapabilities',
    );
  } catch (error) {
    if (toErrorInfo(error).kind === 'tool-failed') return undefined;
    throw error;
  }
}

function platformOf(domain: XmlElement, emulatorOption: string): string[] {
  const { arch = '', machine = '' } = child(domain, 'os', 'type')?.attributes ?? {};
  const options = {
    virttype: attribute(domain, 'type'),
    [emulatorOption]: text(child(domain, 'devices', 'emulator')),
    arch,
    machine,
  };
  return Object.entries(options).flatMap(([name, value]) => (value === '' ? [] : `--${name}=${value}`));
}

export async function lacksCpu(virsh: Virsh, domain: XmlElement): Promise<boolean> {
  const cpu = child(domain, 'cpu');
  if (cpu === undefined || text(child(cpu, 'model')) === '' || attribute(cpu, 'check') === 'none')
    return false;
  try {
    await withDocuments(
      virsh,
      ['hypervisor-cpu-compare', '--error', ...platformOf(domain, 'emulator')],
      [writeXml(cpu)],
    );
    return false;
  } catch (error) {
    const { message, details } = toErrorInfo(error);
    return /incompatible|Unknown CPU/i.test(`${message} ${details}`);
  }
}

const rawFile = z.object({ filename: z.string(), format: z.literal('raw') });
const descriptorSchema = z.object({
  mapping: z.object({ executable: rawFile, 'nvram-template': rawFile }),
  targets: z.array(z.object({ architecture: z.string(), machines: z.array(z.string()) })),
  features: z.array(z.string()),
});

/** The UEFI firmware that this host has for the machine of these domain capabilities, in QEMU's order. */
export async function firmwaresFor(capabilities: XmlElement | undefined): Promise<Firmware[]> {
  const [arch, machine] = [text(child(capabilities, 'arch')), text(child(capabilities, 'machine'))];
  const paths = new Map<string, string>();
  for (const folder of ['/usr/share/qemu/firmware', '/etc/qemu/firmware'])
    for (const name of await namesIn(folder)) paths.set(name, join(folder, name));
  const found: Firmware[] = [];
  for (const [, path] of [...paths].sort(([one], [other]) => (one < other ? -1 : 1))) {
    const { data } = descriptorSchema.safeParse(parseJson(await readFile(path, 'utf8').catch(() => '')));
    const machines = data?.targets.find(({ architecture }) => architecture === arch)?.machines ?? [];
    if (data === undefined || !machines.some((pattern) => machine.startsWith(pattern.replace(/\*$/, ''))))
      continue;
    const [code, template] = [data.mapping.executable.filename, data.mapping['nvram-template'].filename];
    if (sizeOf(code) !== undefined && sizeOf(template) !== undefined)
      found.push({ code, template, variables: await readFile(template), features: data.features });
  }
  return found;
}
