/** Numbers of the NBD protocol. Source: doc/proto.md of https://github.com/NetworkBlockDevice/nbd */
export const magic = {
  greeting: 0x4e42444d41474943n, // "NBDMAGIC"
  option: 0x49484156454f5054n, // "IHAVEOPT"
  optionReply: 0x3e889045565a9n,
  request: 0x25609513,
  simpleReply: 0x67446698,
  structuredReply: 0x668e33ef,
} as const;

/** Flags of both sides: fixed newstyle, without the 124 zeros after the greeting. */
export const clientFlags = 3;

export const options = { abort: 2, info: 6, go: 7, structuredReply: 8, setMetaContext: 10 } as const;

export const optionReplies = { ack: 1, info: 3, metaContext: 4 } as const;
/** Set in the type of every reply that refuses an option. */
export const refusedBit = 0x80000000;
export const unsupported = refusedBit + 1;
export const unknownExport = refusedBit + 6;
export const infoExport = 0;
/** Flags of an export: the flags are valid, it is read-only, and several connections see the same data. */
export const readOnlyExport = 0x1 | 0x2 | 0x100;

/** Flags of an export and of a request: a read is answered in one chunk. */
export const offersUnfragmented = 0x80;
export const unfragmentedFlag = 4;

export const commands = {
  read: 0,
  write: 1,
  disconnect: 2,
  flush: 3,
  trim: 4,
  writeZeroes: 6,
  blockStatus: 7,
} as const;

export const chunks = { offsetData: 1, offsetHole: 2, blockStatus: 5 } as const;
export const doneFlag = 1;
/** Set in the type of every chunk that reports an error. */
export const errorBit = 0x8000;

export interface Request {
  command: number;
  flags?: number;
  cookie: number;
  offset: number;
  length: number;
}

export function encodeRequest({ command, flags = 0, cookie, offset, length }: Request): Buffer {
  const bytes = Buffer.allocUnsafe(28);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setUint32(0, magic.request);
  view.setUint16(4, flags);
  view.setUint16(6, command);
  view.setBigUint64(8, BigInt(cookie));
  view.setBigUint64(16, BigInt(offset));
  view.setUint32(24, length);
  return bytes;
}

/** A number of 64 bits. */
export const longAt = (bytes: Buffer, at: number): number =>
  bytes.readUInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);

export function encodeOption(option: number, data: Buffer): Buffer {
  const header = Buffer.alloc(16);
  header.writeBigUInt64BE(magic.option, 0);
  header.writeUInt32BE(option, 8);
  header.writeUInt32BE(data.length, 12);
  return Buffer.concat([header, data]);
}

export function encodeOptionReply(option: number, type: number, data: Buffer): Buffer {
  const header = Buffer.alloc(20);
  header.writeBigUInt64BE(magic.optionReply, 0);
  header.writeUInt32BE(option, 8);
  header.writeUInt32BE(type, 12);
  header.writeUInt32BE(data.length, 16);
  return Buffer.concat([header, data]);
}

/** A string preceded by its length. */
export function encodeText(text: string): Buffer {
  const bytes = Buffer.from(text);
  return Buffer.concat([encodeNumber(bytes.length), bytes]);
}

/** Reads the text at the beginning of `bytes`. If it is cut off, the rest is missing. */
export const decodeText = (bytes: Buffer): string =>
  bytes.length < 4 ? '' : bytes.toString('utf8', 4, 4 + bytes.readUInt32BE(0));

export function encodeNumber(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
