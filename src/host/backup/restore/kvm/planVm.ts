import { inClearText } from '../../../../contract/backups/leftOut.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { child, writeXml } from '../../../../util/xml.ts';
import { disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { stat } from '../../../util/files.ts';
import type { Images } from '../../images/images.ts';
import { withMediaMoved } from '../../sources/libvirt/media/namedMedia.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { storedDisk } from '../../targets/repository/points/points.ts';
import type { DiskFile } from '../diskFiles.ts';
import { type Change, changeDefinition, storedDomain } from './definition.ts';
import { fitDisks } from './fitDisks.ts';
import { isKeptAs, type MediumFile } from './media.ts';
import { attachedOf } from './pointContent.ts';
import { separateNewVm } from './separateNewVm.ts';

interface NewFiles {
  files: readonly DiskFile[];
  media: readonly MediumFile[];
}

/** The definition of a restored VM. `notes`: all that differs from what the admin would expect, in sentences. */
export async function restoredDefinition(
  { point, images }: Source,
  { xml, presentXml }: { xml: string; presentXml: string | undefined },
  { files, media, ...change }: Omit<Change, 'disks' | 'isPatient'> & NewFiles,
): Promise<{ xml: string; notes: string[] }> {
  const stored = withMediaMoved(
    storedDomain(xml),
    (medium) => media.find(({ kept }) => isKeptAs(medium, kept))?.path,
  );
  const present = presentXml === undefined ? [] : disksIn(presentXml);
  const paths = [...disksIn(stored), ...present].flatMap(({ source }) => pathOf(source) ?? []);
  const isNewVm = change.copy !== undefined;
  const fitted = fitDisks(stored, {
    restored: files.map(({ disk }) => disk.target),
    media: media.map(({ kept }) => kept.name),
    leftOut: point.manifest.leftOut ?? [],
    attached: await attachedOf(point),
    present,
    isNewVm,
    missing: await missingOf(images, paths),
  });
  const { domain, lacks } = isNewVm ? separateNewVm(fitted.domain) : { domain: fitted.domain, lacks: [] };
  const disks = new Map(files.map((file) => [file.disk.target, file]));
  return {
    xml: changeDefinition(writeXml(domain), { ...change, disks, isPatient: true }),
    notes: [
      ...fitted.notes,
      ...(lacks.length === 0 ? [] : [`These stay with the original: ${lacks.join('; ')}.`]),
    ],
  };
}

export async function missingOf(images: Images, paths: readonly string[]): Promise<Set<string>> {
  const missing = new Set<string>();
  const look = async (path: string): Promise<unknown> => await stat(images.at(path));
  for (const path of paths)
    await look(path).catch(({ code }: NodeJS.ErrnoException) => code === 'ENOENT' && missing.add(path));
  return missing;
}

/**
 * Has the disks encrypted that were encrypted then, or are now. `xmls`: those definitions. `decrypt`: an admin wants them in
 * clear. Rejects if this host lacks a secret.
 */
export async function withEncryption(
  source: Source,
  wanted: readonly DiskFile[],
  { xmls, decrypt = false }: { xmls: readonly (string | undefined)[]; decrypt?: boolean | undefined },
): Promise<{ files: DiskFile[]; notes: string[] }> {
  const known = [
    ...(await attachedOf(source.point)),
    ...xmls.flatMap((xml) => (xml === undefined ? [] : disksIn(storedDomain(xml)))),
  ];
  const files: DiskFile[] = [];
  const inClear: string[] = [];
  for (const file of wanted) {
    const { target } = file.disk;
    const encryptedWith = known.flatMap((disk) =>
      disk.target === target ? (child(disk.encryption, 'secret') ?? []) : [],
    )[0];
    if (encryptedWith === undefined) files.push(file);
    else if (file.device !== undefined && (!decrypt || (await holdsCiphertext(source, file))))
      throw notOnDevice(target);
    else if (await holdsCiphertext(source, file))
      files.push({
        ...file,
        format: 'raw',
        path: file.path.replace(/\.\w+$/, '.luks'),
        encryptedWith,
        below: undefined,
      });
    else {
      inClear.push(target);
      const secret = decrypt
        ? undefined
        : await source.images.forVms?.secret(encryptedWith).catch(noSecret(target));
      // In a raw image, LUKS would have to write every block of zeros.
      files.push(
        secret === undefined
          ? file
          : { ...file, format: 'qcow2', path: file.path.replace(/\.\w+$/, '.qcow2'), secret, encryptedWith },
      );
    }
  }
  const comesBack = files.some(({ secret }) => secret !== undefined)
    ? 'It is restored encrypted, with the same secret.'
    : 'It is restored without encryption.';
  return { files, notes: inClear.length === 0 ? [] : [`${inClearText(inClear)} ${comesBack}`] };
}

/** Up to 0.2.0, a raw disk of a VM that was off was stored as its file is. It comes back as that file. */
async function holdsCiphertext({ points, point }: Source, { disk }: DiskFile): Promise<boolean> {
  if (point.manifest.leftOut !== undefined || point.manifest.checkpoint !== null) return false;
  const reader = await point.repository.openDisk(storedDisk(points, point, disk));
  try {
    return (await reader.read(0, 512)).toString('latin1', 0, 6) === 'LUKS\xba\xbe';
  } finally {
    await reader.close();
  }
}

const notOnDevice = (target: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `The disk ${target} is encrypted, and Minime can encrypt only files. Nothing was changed.`,
    remedy: 'Restore it to a folder, or to the device without encryption (vmcl: --decrypt).',
  });

const noSecret =
  (target: string) =>
  (error: unknown): never => {
    const { kind, message, remedy = '' } = toErrorInfo(error);
    throw new MinimeError({
      kind,
      message: `The disk ${target} cannot be encrypted as it was. Nothing was changed.`,
      cause: message,
      remedy: `${remedy} Or restore it without encryption (vmcl: --decrypt).`.trim(),
    });
  };
