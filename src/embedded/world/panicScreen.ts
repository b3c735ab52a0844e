import { PNG } from 'pngjs';

const banner = [
  '#  # #### ###  #  # #### #      ###   ##  #  # ###  ###',
  '# #  #    #  # ## # #    #      #  # #  # ## #  #  #   ',
  '##   ###  ###  # ## ###  #      ###  #### # ##  #  #   ',
  '# #  #    # #  #  # #    #      #    #  # #  #  #  #   ',
  '#  # #### #  # #  # #### ####   #    #  # #  # ###  ###',
];
const [width, height, dot, margin] = [640, 240, 8, 12];

/** The screen of a simulated guest that hangs, as a PNG. */
export function panicScreen(): Buffer {
  const png = new PNG({ width, height });
  for (let pixel = 0; pixel < width * height; pixel++) {
    const [column, row] = [Math.floor((pixel % width) / dot), Math.floor(pixel / width / dot)];
    const isLit = banner[row - margin]?.[column - margin] === '#';
    png.data.writeUInt32BE(isLit ? 0xccccccff : 0x000000ff, pixel * 4);
  }
  return PNG.sync.write(png, { filterType: 0 });
}
