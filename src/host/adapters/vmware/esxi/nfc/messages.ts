import type { Incoming } from '../../wire/incoming.ts';

/** A connection. Nothing that is sent rejects: a loss shows in `incoming`. */
export interface Link {
  incoming: Incoming;
  send(message: Buffer): Promise<unknown>;
  destroy(): void;
}

/** Messages of this size begin and end a connection. */
export const classicSize = 264;

export const classicTypes = {
  goodbye: 4,
  parameters: 33,
  parametersAnswer: 36,
  hello: 43,
  version: 51,
  requests: 52,
  names: 54,
  features: 55,
} as const;

/** Between them, each message has a header: this number, its type, the size of its payload, and its own number. */
export const magic = 0xa1_00_da_7a;
export const headerSize = 16;

export const types = {
  error: 1,
  begin: 2,
  end: 3,
  open: 4,
  close: 5,
  read: 7,
  socketOptions: 9,
  allocation: 13,
  pool: 22,
} as const;

/** Zeros, with numbers at these offsets: 64 bits for a bigint, otherwise 32. */
export function payload(size: number, fields: Readonly<Record<number, number | bigint>> = {}): Buffer {
  const bytes = Buffer.alloc(size);
  for (const [offset, value] of Object.entries(fields)) {
    if (typeof value === 'bigint') bytes.writeBigUInt64LE(value, Number(offset));
    else bytes.writeUInt32LE(value, Number(offset));
  }
  return bytes;
}

export const classic = (type: number, first = 0, second = 0): Buffer =>
  payload(classicSize, { 0: type, 4: first, 8: second });

export const framed = (type: number, id: number, body: Buffer): Buffer =>
  Buffer.concat([payload(headerSize, { 0: magic, 4: type, 8: body.length, 12: id }), body]);
