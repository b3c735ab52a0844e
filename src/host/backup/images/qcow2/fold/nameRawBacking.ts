import { openRegular } from '../../../../util/unfollowing.ts';
import type { ImageFile } from '../../image.ts';
import { writeAll } from '../../rawImage.ts';
import { encodeHeader } from '../layout.ts';
import { names, rawBeside } from '../presentChain.ts';
import { Qcow2File } from '../qcow2File.ts';

/** If an overlay builds on `replaced`, lets it name the raw image that is now in its place. Only `qemu-img` needs that. */
export async function nameRawBacking(overlay: string, replaced: ImageFile): Promise<void> {
  const file = await openRegular(overlay, 'r+');
  try {
    const image = await Qcow2File.from(overlay, file);
    if (image?.header.backing?.format !== 'qcow2' || !names(image, replaced)) return;
    const backing = { name: rawBeside(image.header.backing.name), format: 'raw' } as const;
    await writeAll(file, 0, encodeHeader({ ...image.header, backing }));
    await file.datasync();
  } finally {
    await file.close();
  }
}
