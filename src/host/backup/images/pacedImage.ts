import { MiB } from '../../../util/units.ts';
import type { Pace } from '../../adapters/linux/ssh/ssh.ts';
import type { Image } from './image.ts';

/** The kernel sends what it has cached at the card's full speed. A gigabit link carries this much in 0.3 s. */
export const flushEvery = 32 * MiB;

/** Each read waits afterwards, so all keep their order. */
export const pacedRead =
  (read: Image['read'], pace: Pace): Image['read'] =>
  async (offset, length, into) => {
    const bytes = await read(offset, length, into);
    await pace(length);
    return bytes;
  };

/** Keeps an image on network storage to the rule for bulk traffic. */
export function pacedImage(image: Image, pace: Pace | undefined): Image {
  if (pace === undefined) return image;
  let unflushed = 0;
  return {
    ...image,
    size: image.size,
    read: pacedRead((...given) => image.read(...given), pace),
    write: async (offset, data) => {
      await image.write(offset, data);
      await pace(data.length);
      unflushed += data.length;
      if (unflushed < flushEvery) return;
      unflushed = 0;
      await image.flush();
    },
    flush: () => image.flush(),
    close: () => image.close(),
  };
}
