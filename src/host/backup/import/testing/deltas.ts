/** The deltas of ESXi's snapshots, which qemu-img reads but cannot make. Each has only its first table. */

/** By the number of the grain. Undefined: it was made zeros. */
type Grains = ReadonlyMap<number, Buffer | undefined>;

/** Grains of one sector. */
export function vmfsSparseDelta(sectors: number, grains: Grains): Buffer {
  const head = Buffer.alloc(37 * 512);
  head.write('COWD');
  for (const [at, value] of [1, 3, sectors, 1, 4, Math.ceil(sectors / 4096)].entries())
    head.writeUInt32LE(value, 4 + 4 * at);
  head.writeUInt32LE(5, 4 * 512);
  for (const [at, grain] of [...grains.keys()].entries()) head.writeUInt32LE(37 + at, 5 * 512 + 4 * grain);
  return Buffer.concat([head, ...[...grains.values()].map((data) => data ?? Buffer.alloc(512))]);
}

/** Grains of 4 KiB. */
export function seSparseDelta(sectors: number, grains: Grains): Buffer {
  const head = Buffer.alloc(67 * 512);
  const fields = {
    0: 0xcafe_babe,
    8: 0x2_0000_0001,
    16: sectors,
    24: 8,
    32: 64,
    80: 1,
    88: 1,
    512: 0xcafe_cafe,
  };
  for (const [at, value] of Object.entries({ ...fields, 128: 2, 136: 1, 144: 3, 152: 64, 192: 67 }))
    head.writeBigUInt64LE(BigInt(value), Number(at));
  head.writeUInt32LE(0x1000_0000, 2 * 512 + 4);
  for (const [at, [grain, data]] of [...grains].entries())
    head.writeUInt16LE(data === undefined ? 0x2000 : 0x3000 + at, 3 * 512 + 8 * grain + 6);
  return Buffer.concat([head, ...[...grains.values()].map((data) => data ?? Buffer.alloc(4096))]);
}
