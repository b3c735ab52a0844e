import { join } from 'node:path';
import { writeAtomically } from '../../../util/atomicFile.ts';
import { readIfExists } from '../../../util/filesIfThere.ts';

/**
 * Lets the QEMU of one VM merge an overlay into the image below it. Before 12.1, libvirt writes a rule that
 * denies writing to each such image, only to keep the audit log quiet. That denial beats the rule which
 * libvirt appends for a commit. So this function removes that one line, and grants nothing. libvirt reloads
 * the profile as it begins the commit, and writes the whole profile anew afterwards.
 *
 * Source: vah_add_path and update_include_file in libvirt's src/security/virt-aa-helper.c.
 */
export async function liftWriteDenial(
  uuid: string,
  image: string,
  profiles = '/etc/apparmor.d/libvirt',
): Promise<void> {
  const path = join(profiles, `libvirt-${uuid}.files`);
  const lines = (await readIfExists(path))?.split('\n') ?? [];
  const otherLines = lines.filter((line) => line.trim() !== `deny "${image}" w,`);
  if (otherLines.length < lines.length) await writeAtomically(path, otherLines.join('\n'));
}
