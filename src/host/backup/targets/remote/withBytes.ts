import type { Message } from 'vscode-jsonrpc/node';
import type { Codec } from '../../../util/boundedConnection.ts';
import { borrow } from './spareMemory.ts';

/** Parameters or result of a call. `bytes`: disk data, sent as is. */
type Carried = { bytes?: unknown } | undefined;

const lengthBytes = 4;
const mostCopied = 64 * 1024;

/**
 * Encodes JSON-RPC messages that can carry bytes: the length of the JSON in four bytes, the JSON, then the
 * `bytes` of its `params` or `result`.
 */
export const withBytes: Codec = {
  memoryFor: borrow,
  encode: (message) => {
    const [name, carried] = carriedBy(message);
    const bytes = Buffer.isBuffer(carried?.bytes) ? carried.bytes : undefined;
    const text = bytes === undefined ? message : { ...message, [name]: { ...carried, bytes: true } };
    const json = Buffer.from(JSON.stringify(text));
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(json.length);
    if (bytes !== undefined && bytes.length > mostCopied) return [Buffer.concat([length, json]), bytes];
    return Buffer.concat([length, json, bytes ?? Buffer.alloc(0)]);
  },
  decode: (body) => {
    const end = lengthBytes + body.readUInt32BE(0);
    const message = JSON.parse(body.toString('utf8', lengthBytes, end)) as Message;
    const [, carried] = carriedBy(message);
    if (carried?.bytes === true) carried.bytes = body.subarray(end);
    return message;
  },
};

/** The amount of disk data in the parameters or the result of a call. */
export function bytesIn(carried: unknown): number {
  const bytes = (carried as Carried | null)?.bytes;
  return Buffer.isBuffer(bytes) ? bytes.length : 0;
}

function carriedBy(message: Message): [name: 'params' | 'result', carried: Carried] {
  const { params, result } = message as { params?: Carried; result?: Carried };
  return result === undefined || result === null ? ['params', params ?? undefined] : ['result', result];
}
