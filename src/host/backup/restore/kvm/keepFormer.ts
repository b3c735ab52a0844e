import { dirname, join } from 'node:path';
import type { VmContent } from '../../../ports/hypervisor.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { mkdir } from '../../../util/files.ts';
import type { Images } from '../../images/images.ts';
import { filesOf } from '../../sources/libvirt/definition.ts';
import { withExplainedErrors } from '../../targets/repository/trouble.ts';

/**
 * Saves what a roll-back replaces besides the disks, under the names that a restore point has for it. The former disks may
 * be unreadable without their TPM state.
 */
export async function keepFormer(images: Images, folder: string, content: VmContent): Promise<void> {
  const real = images.at(folder);
  const snapshots = (content.snapshots ?? []).map(({ kind, xml }, index) => ({
    path: `${kind}-${index + 1}.xml`,
    bytes: Buffer.from(xml),
  }));
  await withExplainedErrors(dirname(real), async () => {
    // A host that has only block devices may lack libvirt's folder for images.
    await mkdir(dirname(real), { recursive: true, mode: 0o711 });
    await mkdir(real, { mode: 0o700 });
    const folders = new Set([real, dirname(real)]);
    for (const { path, bytes } of [...filesOf(content), ...snapshots]) {
      const file = join(real, path);
      await mkdir(dirname(file), { recursive: true, mode: 0o700 });
      await diskSteps.writeAndFlush(file, bytes);
      folders.add(dirname(file)).add(dirname(dirname(file)));
    }
    for (const each of folders) await diskSteps.flushFolder(each);
  });
}
