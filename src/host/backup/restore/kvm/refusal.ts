import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { attribute, change, without, writeXml, type XmlElement } from '../../../../util/xml.ts';
import { type Host } from '../../../host.ts';
import { reasonOf } from '../../../linux/libvirt/failures.ts';
import { definedVm } from '../../../linux/libvirt/trial/mark.ts';
import { obstacleOf } from '../../../linux/libvirt/trial/obstacleOf.ts';
import { type Virsh } from '../../../linux/libvirt/virsh.ts';
import { withDocuments } from '../../../linux/libvirt/virshDocuments.ts';
import { type Images } from '../../images/images.ts';
import { asCopy, storedDomain } from './definition.ts';

/** Why libvirt refuses a definition. It has no way to try one, so it gets a copy under another name for a moment. */
export async function refusalOf(virsh: Virsh, xml: string): Promise<string | undefined> {
  // With the copy, libvirt would delete a TPM state that has a path of its own.
  const backend = (one: XmlElement): XmlElement =>
    attribute(one, 'type') === 'emulator' ? without(one, 'source') : one;
  const copy = change(asCopy(storedDomain(xml), definedVm), {
    devices: (all) => change(all, { tpm: (tpm) => change(tpm, { backend }) }),
  });
  try {
    await withDocuments(virsh, ['define'], [writeXml(copy)]);
  } catch (error) {
    const { details = '' } = toErrorInfo(error);
    if (details.includes('Failed to define domain')) return reasonOf(details);
    throw error;
  }
  await virsh.run(['undefine', definedVm.uuid, '--keep-nvram'], 30_000);
  return undefined;
}

const basicWay = 'restore it with basic hardware (vmcl: --basic-hardware)';

/** Rejects, before anything is copied, unless this host would define the VM. */
export async function mustBeAccepted(
  host: Host,
  { forVms }: Images,
  { name, xml }: { name: string; xml: string },
  { basicHardware }: { basicHardware?: boolean | undefined },
): Promise<void> {
  if (forVms === undefined) return;
  const cause = await host.exclusively('backup-definition', () => forVms.refusalOf(xml));
  if (cause === undefined) return;
  const known = obstacleOf(cause);
  const fix = known.cause === undefined ? 'Give this host what it lacks.' : known.remedy;
  throw new MinimeError({
    kind: 'unsupported',
    message: `libvirt on this host refuses the definition of ${name}. No disk was copied.`,
    cause,
    remedy: `${fix} Or ${basicHardware === true ? 'restore only its disk images, and make a VM from them' : basicWay}.`,
  });
}

/** For a VM whose passed-through devices this host lacks. */
export function withoutDevices(error: unknown): never {
  const info = toErrorInfo(error);
  if (info.kind !== 'conflict') throw error;
  throw new MinimeError({
    ...info,
    remedy: `${info.remedy ?? ''} To leave out passed-through devices, ${basicWay}.`.trim(),
  });
}

/** Notes on bridges, which libvirt misses only at the start. The admin can create them while the disks are copied. */
export async function missingBridges({ forVms }: Images, xml: string): Promise<string[]> {
  const lacking = (await forVms?.lacks(xml, [])) ?? [];
  return lacking
    .filter((what) => what.startsWith('the bridge '))
    .map((what) => `The VM can start only once this host has ${what}.`);
}
