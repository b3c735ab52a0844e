import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { attribute, change, without, writeXml, type XmlElement } from '../../../../util/xml.ts';
import { reasonOf } from '../../../adapters/linux/libvirt/failures.ts';
import { definedVm, undefineTrial } from '../../../adapters/linux/libvirt/trial/mark.ts';
import { obstacleOf } from '../../../adapters/linux/libvirt/trial/obstacleOf.ts';
import { type Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { withDocuments } from '../../../adapters/linux/libvirt/virshDocuments.ts';
import { CleanupProcess } from '../../../adapters/linux/runner/cleanupProcess.ts';
import { type Host } from '../../../host.ts';
import { type Images } from '../../images/images.ts';
import { type Source } from '../../targets/repository/images/readChecked.ts';
import { objectsOf } from '../../targets/repository/points/siteFiles.ts';
import { asNewVm, storedDomain } from './definition.ts';

/** Runs its arguments unless it is told that nothing is left. libvirt may finish a definition after its caller has died. */
const removal = `read -r _ && exit
for pause in 1 2 4 8 15 0; do "$@" && break; sleep $pause; done >/dev/null &`;

/** Why libvirt refuses a definition. It has no way to try one, so it gets a copy under another name for a moment. */
export async function refusalOf(virsh: Virsh, xml: string): Promise<string | undefined> {
  // With the copy, libvirt would delete a TPM state that has a path of its own.
  const backend = (one: XmlElement): XmlElement =>
    attribute(one, 'type') === 'emulator' ? without(one, 'source') : one;
  const newVm = change(asNewVm(storedDomain(xml), definedVm), {
    devices: (all) => change(all, { tpm: (tpm) => change(tpm, { backend }) }),
  });
  const cleanup = new CleanupProcess(removal, virsh.argv(undefineTrial));
  try {
    const refusal = await defineAndRemove(virsh, newVm);
    cleanup.write('nothing is left\n');
    return refusal;
  } finally {
    await cleanup.run();
  }
}

async function defineAndRemove(virsh: Virsh, newVm: XmlElement): Promise<string | undefined> {
  try {
    await withDocuments(virsh, ['define'], [writeXml(newVm)]);
  } catch (error) {
    const { details = '' } = toErrorInfo(error);
    if (details.includes('Failed to define domain')) return reasonOf(details);
    throw error;
  }
  await virsh.run(undefineTrial, 30_000).catch((error: unknown) => {
    // The cleanup after an earlier restore may have been faster.
    if (!/failed to get domain|Domain not found/.test(toErrorInfo(error).details ?? '')) throw error;
  });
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

/** Notes on what libvirt misses only at the start. The admin can provide it while the disks, `made`, are copied. */
export async function missingAtStart(
  { images, point }: Source,
  xml: string,
  made: readonly string[],
): Promise<string[]> {
  const lacking = (await images.forVms?.lacks(xml, made)) ?? [];
  // `recreateObjects` deals with these. Points up to 0.3.0 have none.
  const offered = (await objectsOf(point)).map(({ kind, name }) => `the active ${kind} ${name}`);
  return lacking
    .filter((what) => !offered.includes(what))
    .map((what) => `The VM can start only once this host has ${what}.`);
}
