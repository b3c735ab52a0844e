import { isSameObject, type LibvirtObject, type OfferedObject } from '../../../../contract/backups/site.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { attribute, change, without, writeXml } from '../../../../util/xml.ts';
import { reasonOf } from '../../../adapters/linux/libvirt/failures.ts';
import { harmless, offered, type StoredObject } from '../../../adapters/linux/libvirt/objects/harmless.ts';
import { filtersIn } from '../../../adapters/linux/libvirt/objects/objects.ts';
import { type Source } from '../../targets/repository/images/readChecked.ts';
import { objectsOf, siteFiles } from '../../targets/repository/points/siteFiles.ts';

/** The networks, filters and pools to create. `proposed`: all that take nothing of the host. */
export type Recreate = readonly LibvirtObject[] | 'proposed';

/**
 * Gives this host the networks, filters and pools of a point that the admin has chosen. One that it has already is never
 * changed, only started. `lacking`: all that there was to choose from.
 */
export async function recreateObjects(
  { images, point }: Source,
  { recreate = [], preview }: { recreate?: Recreate | undefined; preview: boolean },
): Promise<{ notes: string[]; lacking: OfferedObject[] }> {
  const notes: string[] = [];
  const lacking: OfferedObject[] = [];
  const objects = images.forVms?.objects;
  if (objects === undefined) return { notes, lacking };
  const all = await objectsOf(point);
  const seen = new Set<StoredObject>();
  const provide = async (stored: StoredObject, isChosen: boolean): Promise<void> => {
    if (seen.has(stored)) return;
    seen.add(stored);
    const [offer, what, here] = [
      offered(stored),
      `${stored.kind} ${stored.name}`,
      await objects.find(stored),
    ];
    if (here !== undefined && isChosen && differs(stored, here.xml))
      notes.push(
        `This host has its own ${what}, which differs from the one in the backup and stays as it is.`,
      );
    if (here?.isActive === true) return;
    if (stored.isIndirect !== true) lacking.push(offer);
    if (!isChosen) {
      // Restored disks are plain files, which need no pool.
      if (stored.kind !== 'pool')
        notes.push(
          `The VM needs the ${what}, which is ${here ? 'off' : 'missing'} on this host. The restore can bring it back (vmcl: --with-networks).`,
        );
      return;
    }
    try {
      const below = here === undefined ? filtersIn(harmless(stored).root) : [];
      for (const other of all)
        if (other.kind === 'filter' && below.includes(other.name)) await provide(other, true);
      if (!preview) await (here === undefined ? objects.create(stored) : objects.activate(stored));
    } catch (error) {
      const failure = notCreated(what, error);
      if (stored.kind !== 'pool' || !offer.isProposed) throw failure;
      // This host may have that folder as a pool of another name.
      notes.push(
        `This host does not get the ${what}, which the restored disks do not need: ${failure.info.cause}`,
      );
      return;
    }
    // The console lists what was chosen, once for all VMs.
    if (preview && recreate !== 'proposed') return;
    notes.push(
      here === undefined
        ? `This host gets the ${what}: ${offer.summary}.`
        : `This host starts its ${what}, now and at each boot.`,
    );
  };
  for (const stored of all.filter(({ isIndirect }) => isIndirect !== true)) {
    const isChosen =
      recreate === 'proposed'
        ? offered(stored).isProposed
        : recreate.some((one) => isSameObject(one, stored));
    await provide(stored, isChosen).catch((error: unknown) => {
      if (isChosen) throw error;
      // The storage that hangs may be the very reason for this restore.
      notes.push(
        `libvirt does not say whether this host has the ${stored.kind} ${stored.name}. ${toErrorInfo(error).message}`,
      );
    });
  }
  return { notes, lacking };
}

function differs(stored: StoredObject, xml: string): boolean {
  const essence = (one: StoredObject): string =>
    writeXml(
      change(without(harmless(one).root, 'mac'), {
        bridge: (bridge) => (/^virbr\d+$/.test(attribute(bridge, 'name')) ? undefined : bridge),
      }),
    );
  try {
    return essence(stored) !== essence({ ...stored, xml });
  } catch {
    return true;
  }
}

function notCreated(what: string, error: unknown): MinimeError {
  const { kind, message, cause, details = '' } = toErrorInfo(error);
  return new MinimeError({
    kind,
    message: `This host cannot get the ${what}. No disk was copied.`,
    cause: details.includes('error: ') ? reasonOf(details) : [message, cause].filter(Boolean).join(' '),
    remedy: `Fix that, or restore the VM without it. Its definition is in ${siteFiles.objects} of the restore point.`,
  });
}
