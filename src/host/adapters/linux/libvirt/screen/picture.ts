import { PNG } from 'pngjs';
import { MinimeError } from '../../../../../contract/errors.ts';

/** A part of a picture over its full width, as PNG. */
export interface Stripe {
  top: number;
  height: number;
  png: Buffer;
}

export interface Picture {
  width: number;
  height: number;
  stripes: Stripe[];
}

const signature = Buffer.from('\x89PNG\r\n\x1a\n', 'latin1');
/** RFB does not allow longer ones. */
const longestPng = 4 * 1024 * 1024 - 1;
const stripeRows = 128;

/** Reads the output of `virsh screenshot`: PNG, or PPM with QEMU before 7.1. Throws `invalid-input`. */
export function readPicture(file: Buffer, longest = longestPng): Picture {
  if (!file.subarray(0, signature.length).equals(signature)) return inStripes(readPpm(file));
  if (file.length < 33) throw unreadable();
  const [width, height] = [file.readUInt32BE(16), file.readUInt32BE(20)];
  if (file.length <= longest) return { width, height, stripes: [{ top: 0, height, png: file }] };
  return inStripes(readPng(file));
}

/** The output of `virsh screenshot` as one PNG. Throws `invalid-input`. */
export function asPng(file: Buffer): Buffer {
  if (file.subarray(0, signature.length).equals(signature)) return file;
  const { width, height, data } = readPpm(file);
  return PNG.sync.write({ width, height, data } as PNG, {
    colorType: 2,
    inputColorType: 2,
    inputHasAlpha: false,
  });
}

/** From the top left: three bytes per pixel, or four with alpha. */
interface Pixels {
  width: number;
  height: number;
  data: Buffer;
  hasAlpha: boolean;
}

function readPpm(file: Buffer): Pixels {
  const header = /^P6\s+(\d{1,5})\s+(\d{1,5})\s+255\s/.exec(file.toString('latin1', 0, 64));
  const [width, height] = [Number(header?.[1]), Number(header?.[2])];
  const rgb = file.subarray(header?.[0].length ?? 0);
  if (header === null || rgb.length < width * height * 3) throw unreadable();
  return { width, height, data: rgb, hasAlpha: false };
}

function readPng(file: Buffer): Pixels {
  try {
    const { width, height, data } = PNG.sync.read(file);
    return { width, height, data, hasAlpha: true };
  } catch {
    throw unreadable();
  }
}

function inStripes({ width, height, data, hasAlpha }: Pixels): Picture {
  const rowBytes = width * (hasAlpha ? 4 : 3);
  const options = { colorType: 2, inputColorType: hasAlpha ? 6 : 2, inputHasAlpha: hasAlpha } as const;
  const stripes: Stripe[] = [];
  for (let top = 0; top < height; top += stripeRows) {
    const rows = Math.min(stripeRows, height - top);
    const part = { width, height: rows, data: data.subarray(top * rowBytes, (top + rows) * rowBytes) } as PNG;
    // Several pictures a second: speed counts more than size.
    const png = PNG.sync.write(part, { ...options, filterType: 0, deflateLevel: 1, deflateStrategy: 0 });
    stripes.push({ top, height: rows, png });
  }
  return { width, height, stripes };
}

const unreadable = (): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message: 'The picture of the screen cannot be read.' });
